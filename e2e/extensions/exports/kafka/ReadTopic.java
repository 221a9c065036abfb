import java.io.BufferedOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.internals.BuiltInPartitioner;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;

/** Prints each record's partition, the one that Java's producer picks, key and value. Arguments: BROKER TOPIC ISOLATION|default. */
public class ReadTopic {
  public static void main(String[] args) {
    var config = new HashMap<String, Object>(
        Map.of("bootstrap.servers", args[0], "max.poll.records", 10_000, "fetch.max.wait.ms", 50));
    if (!args[2].equals("default")) config.put("isolation.level", args[2]);
    try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
        var out = new PrintStream(new BufferedOutputStream(System.out, 1 << 16))) {
      var partitions = consumer.partitionsFor(args[1]).stream().map(p -> new TopicPartition(args[1], p.partition())).toList();
      consumer.assign(partitions);
      consumer.seekToBeginning(partitions);
      var ends = consumer.endOffsets(partitions);
      while (partitions.stream().anyMatch(p -> consumer.position(p) < ends.get(p)))
        for (var record : consumer.poll(Duration.ofMillis(100))) {
          int expected = BuiltInPartitioner.partitionForKey(record.key().getBytes(StandardCharsets.UTF_8), partitions.size());
          out.println(record.partition() + "\t" + expected + "\t" + record.key() + "\t" + record.value());
        }
    }
  }
}
