package harness;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** A child process whose output goes into a file. */
public final class Child {
    private final Process process;

    public Child(List<String> command, Path log) throws IOException {
        var output = ProcessBuilder.Redirect.appendTo(log.toFile());
        process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(output)
                .start();
    }

    /** Starts a JVM. `arguments` are its options, the main class, and the arguments of that. */
    public static Child java(String classPath, List<String> arguments, Path log) throws IOException {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(List.of("-cp", classPath, "-XX:-UsePerfData"));
        command.add("-Dorg.slf4j.simpleLogger.defaultLogLevel=warn");
        command.add("-Dorg.slf4j.simpleLogger.showDateTime=true");
        command.add("-Dorg.slf4j.simpleLogger.dateTimeFormat=HH:mm:ss.SSS");
        command.addAll(arguments);
        return new Child(command, log);
    }

    /** Runs a command to its end, and returns its output. No argument has a space. */
    public static String run(String line) throws IOException, InterruptedException {
        return run(List.of(line.split(" ")));
    }

    /** Runs one of Kafka's tools, as its script does. */
    public static String tool(Options options, String line) throws IOException, InterruptedException {
        return run("%s/bin/java -Xmx512m -Dorg.slf4j.simpleLogger.defaultLogLevel=error -cp %s/tools/*"
                        .formatted(System.getProperty("java.home"), options.libraries)
                + " org.apache.kafka.tools." + line);
    }

    public static String run(List<String> line) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(line).redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        if (process.waitFor() != 0) {
            throw new IOException("`" + line + "` failed: " + output);
        }
        return output;
    }

    public boolean isAlive() {
        return process.isAlive();
    }

    /** Sends SIGTERM, and waits for the end. */
    public void stop() throws InterruptedException {
        process.destroy();
        boolean hasEnded = process.waitFor(Wait.patience.toSeconds(), TimeUnit.SECONDS);
        kill();
        Wait.expect(hasEnded, "a process didn't end after SIGTERM");
    }

    public void kill() throws InterruptedException {
        process.destroyForcibly().waitFor();
    }

    public void signal(String name) throws IOException, InterruptedException {
        run("kill -" + name + " " + process.pid());
    }

    public double cpuSeconds() {
        return process.info().totalCpuDuration().orElse(Duration.ZERO).toMillis() / 1000.0;
    }

    /** The most resident memory that it has had. */
    public double peakMebibytes() throws IOException {
        List<String> status = Files.readAllLines(Path.of("/proc/" + process.pid() + "/status"));
        String line = status.stream()
                .filter(entry -> entry.startsWith("VmHWM:"))
                .findFirst()
                .orElseThrow();
        return Long.parseLong(line.replaceAll("\\D", "")) / 1024.0;
    }
}
