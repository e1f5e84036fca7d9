package harness;

import java.io.IOException;
import java.net.NetworkInterface;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/** Ports, the firewall and the slow link of the program's own network namespace. */
public final class Network {
    /** Packets to this address return to this namespace after a delay. */
    public static final String DISTANT = "10.77.0.2";

    private static final String DEVICE = "distant";
    /** Below the ports that Linux gives to outgoing connections. */
    private static final AtomicInteger NEXT_PORT = new AtomicInteger(10_000);

    private Network() {}

    public static void prepare() throws IOException, InterruptedException {
        Child.run("ip link set lo up");
        if (!NetworkInterface.networkInterfaces()
                .allMatch(device -> device.getName().equals("lo"))) {
            throw new IOException("this network namespace is in use: start the program with `unshare --net`");
        }
    }

    public static int freePort() {
        return NEXT_PORT.getAndIncrement();
    }

    /** Drops what the processes of a Unix group send to these ports. Returns the step that ends this. */
    public static synchronized Wait.Step drop(int group, List<Integer> ports) throws Exception {
        change("--append", group, ports);
        return () -> change("--delete", group, ports);
    }

    private static synchronized void change(String action, int group, List<Integer> ports) throws Exception {
        for (int port : ports) {
            Child.run("iptables %s OUTPUT -p tcp --dport %d -m owner --gid-owner %d -j DROP"
                    .formatted(action, port, group));
        }
    }

    /** Makes {@link #DISTANT} reachable. Single packets are delayed, so that the size of socket buffers counts. */
    public static void addDistance(Path program, int roundTripMillis, Path log) throws Exception {
        Child.run("ip tuntap add " + DEVICE + " mode tun");
        Child.run("ip address add 10.77.0.1/24 dev " + DEVICE);
        Child.run("ip link set " + DEVICE + " mtu 9000 txqueuelen 10000 up");
        new Child(List.of(program.toString(), DEVICE, roundTripMillis / 2 + "ms"), log);
    }
}
