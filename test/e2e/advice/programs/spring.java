// Posts each order to a carrier, in a listener container of Spring for Apache Kafka.
import java.io.*;
import java.net.URI;
import java.util.Map;
import org.apache.kafka.common.serialization.*;
import org.springframework.kafka.core.*;
import org.springframework.kafka.listener.*;
import org.springframework.kafka.support.converter.ConversionException;
import org.springframework.util.backoff.FixedBackOff;

class Main {
  static void ship(String order) {
    try {
      var call = URI.create("http://carrier.test/shipments").toURL().openConnection();
      call.setDoOutput(true);
      call.getOutputStream().write(order.getBytes());
      call.getInputStream().close();
    } catch (IOException error) {
      throw new UncheckedIOException("no shipment", error);
    }
  }

  public static void main(String[] args) {
    Map<String, Object> config = Map.of("bootstrap.servers", System.getenv("KAFKA_BROKERS"), "group.id", "shipping");
    var producers = new DefaultKafkaProducerFactory<>(config, new StringSerializer(), new StringSerializer());
    var consumers = new DefaultKafkaConsumerFactory<>(config, new StringDeserializer(), new StringDeserializer());
    var template = new KafkaTemplate<>(producers);
    var properties = new ContainerProperties("orders");
    properties.setMessageListener((MessageListener<String, String>) record -> ship(record.value()));
    var container = new KafkaMessageListenerContainer<>(consumers, properties);
    container.setCommonErrorHandler(new DefaultErrorHandler());
    container.start();
  }
}
