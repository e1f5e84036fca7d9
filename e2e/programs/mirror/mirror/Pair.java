package mirror;

import harness.Scene;

/** A mirror on each of two clusters. Each has the name of the cluster that it writes to. */
record Pair(Mirror east, Mirror west) {
    static Pair of(Scene scene) throws Exception {
        return new Pair(Mirror.of(scene, "east", scene.west, scene.east), Mirror.of(scene));
    }

    Pair topics(String... names) {
        east.topics(names);
        west.topics(names);
        return this;
    }

    /** Starts both with east as the primary cluster. */
    Pair start() throws Exception {
        east.role("Primary").start().status.awaitOpen();
        east.status.await(
                "has seen the other cluster",
                report -> !report.json().path("sourceId").asText().isEmpty());
        west.start();
        return this;
    }

    /** Asks for a planned switch. */
    static void beginSwitch(Mirror from, Mirror to) throws Exception {
        from.role("Standby").start();
        to.role("Primary").start();
    }

    static void switchOver(Mirror from, Mirror to) throws Exception {
        beginSwitch(from, to);
        to.status.awaitOpen();
        from.status.await("follows", report -> report.state().equals("Follows"));
    }

    /** Lets west take over at once. */
    void failOver() throws Exception {
        west.role("Primary").set("spec.promotion.loss", "Accept").start().status.awaitOpen();
    }
}
