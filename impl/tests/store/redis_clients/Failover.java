import java.util.Arrays;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import redis.clients.jedis.*;
import redis.clients.jedis.commands.StringCommands;
import redis.clients.jedis.exceptions.JedisException;

/** Jedis outlives its server. Arguments: the class to use, and the Sentinels' ports. */
class Failover {
    public static void main(String[] arguments) throws InterruptedException {
        Set<HostAndPort> sentinels = Arrays.stream(arguments).skip(1)
            .map(port -> new HostAndPort("127.0.0.1", Integer.parseInt(port))).collect(Collectors.toSet());
        JedisClientConfig config = DefaultJedisClientConfig.builder().timeoutMillis(10_000).build();
        if (arguments[0].equals("JedisSentineled")) {
            JedisSentineled store = new JedisSentineled("leasehold", config, sentinels, config);
            run(store::getCurrentMaster, () -> isKilled(store));
        } else {
            JedisSentinelPool pool = new JedisSentinelPool("leasehold", sentinels, config, config);
            run(pool::getCurrentHostMaster, () -> {
                try (Jedis store = pool.getResource()) {
                    return isKilled(store);
                }
            });
        }
    }

    static boolean isKilled(StringCommands store) {
        store.incr("java");
        return store.get("killed") != null;
    }

    static void run(Supplier<HostAndPort> master, BooleanSupplier isKilled) throws InterruptedException {
        Thread.sleep(2_000); // Each listener asks its Sentinel once, and the last answer counts.
        System.out.println(master.get().getPort());
        while (true) {
            try {
                if (isKilled.getAsBoolean()) System.exit(0);
            } catch (JedisException error) {
                System.err.println(error);
            }
            Thread.sleep(200);
        }
    }
}
