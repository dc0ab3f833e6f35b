package com.example.numbering;

import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.utils.Bytes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.Topology;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Grouped;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.kstream.Produced;
import org.apache.kafka.streams.state.KeyValueStore;

/** Numbers the orders of each customer without a gap. MISTAKE plants one of the mistakes that README.md describes. */
public final class Numbering {
  private static final String MISTAKE = env("MISTAKE", "");

  public record Order(long orderId, String customer, int cents) {}

  public record NumberedOrder(long orderId, String customer, int number) {}

  public static void main(String[] args) {
    var streams = new KafkaStreams(topology(), settings());
    streams.setUncaughtExceptionHandler(error -> StreamThreadExceptionResponse.REPLACE_THREAD);
    Runtime.getRuntime().addShutdownHook(new Thread(streams::close));
    streams.start();
  }

  private static Topology topology() {
    var orders = JsonSerde.of(Order.class);
    var numbered = JsonSerde.of(NumberedOrder.class);
    // Without a cache, each order is passed on, and not only a customer's latest.
    var latest =
        Materialized.<String, NumberedOrder, KeyValueStore<Bytes, byte[]>>as("latest")
            .withValueSerde(numbered)
            .withCachingDisabled();
    if (MISTAKE.equals("no-changelog")) {
      latest.withLoggingDisabled();
    }

    var builder = new StreamsBuilder();
    builder.stream("orders", Consumed.with(Serdes.String(), orders))
        .groupBy((key, order) -> order.customer(), Grouped.with("by-customer", Serdes.String(), orders))
        .aggregate(
            () -> new NumberedOrder(0, "", 0),
            (customer, order, last) -> new NumberedOrder(order.orderId(), customer, last.number() + 1),
            latest)
        .toStream()
        .to("numbered-orders", Produced.with(Serdes.String(), numbered));
    return builder.build();
  }

  private static Properties settings() {
    var settings = new Properties();
    settings.put(StreamsConfig.APPLICATION_ID_CONFIG, "numbering");
    settings.put(StreamsConfig.BOOTSTRAP_SERVERS_CONFIG, env("KAFKA_BOOTSTRAP_SERVERS", "localhost:9092"));
    settings.put(StreamsConfig.STATE_DIR_CONFIG, env("STATE_DIR", "/var/lib/numbering"));
    settings.put(StreamsConfig.COMMIT_INTERVAL_MS_CONFIG, 100);
    settings.put(
        StreamsConfig.PROCESSING_GUARANTEE_CONFIG,
        MISTAKE.equals("at-least-once") ? StreamsConfig.AT_LEAST_ONCE : StreamsConfig.EXACTLY_ONCE_V2);
    return settings;
  }

  private static String env(String name, String fallback) {
    return System.getenv().getOrDefault(name, fallback);
  }
}
