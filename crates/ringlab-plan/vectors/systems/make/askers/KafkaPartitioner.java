// Prints the partition of each key under the Java producer's default partitioner. Each argument is a partition.

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import org.apache.kafka.clients.producer.internals.BuiltInPartitioner;
import org.apache.kafka.common.serialization.StringSerializer;

public class KafkaPartitioner {
    public static void main(String[] partitions) {
        var serializer = new StringSerializer();
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))
            .lines()
            .map(key -> BuiltInPartitioner.partitionForKey(serializer.serialize("topic", key), partitions.length))
            .forEach(System.out::println);
    }
}
