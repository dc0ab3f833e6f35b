// Copies orders to shipments with Kafka's Java client. After SIGTERM it only finishes the current record.
import java.time.Duration;
import java.util.*;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.serialization.*;

class Main {
  static volatile boolean isStopping;

  static Properties config(String... settings) {
    var config = new Properties();
    config.put("bootstrap.servers", System.getenv("KAFKA_BROKERS"));
    for (var setting : settings) config.put(setting.split("=")[0], setting.split("=")[1]);
    return config;
  }

  public static void main(String[] args) throws Exception {
    var closed = new CompletableFuture<Void>();
    Runtime.getRuntime().addShutdownHook(new Thread(() -> {
      isStopping = true;
      closed.join();
    }));
    var ofConsumer = config("group.id=shipping", "enable.auto.commit=false");
    try (var producer = new KafkaProducer<>(config(), new StringSerializer(), new StringSerializer());
        var consumer = new KafkaConsumer<>(ofConsumer, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of("orders"));
      while (!isStopping) {
        var records = consumer.poll(Duration.ofMillis(300));
        for (var record : records) {
          if (isStopping) return;
          producer.send(new ProducerRecord<>("shipments", record.value())).get();
        }
        if (!records.isEmpty()) consumer.commitSync();
      }
    } finally {
      closed.complete(null);
    }
  }
}
