// Kafka's own clients, unchanged, for java-clients.ts. A line "call number, client id, method, arguments" gets the
// line "call number, ok or error, values", both separated by tabs. Each client has a thread of its own.
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.*;

public class Clients {
  final ExecutorService thread = Executors.newSingleThreadExecutor();
  final List<String> callbacks = new ArrayList<>();
  final List<Future<RecordMetadata>> sent = new ArrayList<>();
  KafkaProducer<String, String> producer;
  KafkaConsumer<String, String> consumer;
  KafkaShareConsumer<String, String> sharer;

  public static void main(String[] none) {
    var clients = new HashMap<String, Clients>();
    for (var in = new Scanner(System.in); in.hasNextLine(); ) {
      var words = List.of(in.nextLine().split("\t", -1));
      var client = clients.computeIfAbsent(words.get(1), id -> new Clients());
      client.thread.execute(() -> System.out.println(words.get(0) + "\t" + client.respond(words)));
    }
    Runtime.getRuntime().halt(0);
  }

  String respond(List<String> words) {
    try {
      var line = new StringBuilder("ok");
      for (var value : call(words.get(2), words.subList(3, words.size()))) line.append("\t").append(value);
      return line.toString();
    } catch (Throwable error) {
      while (error.getCause() != null) error = error.getCause();
      return "error\t" + error.getClass().getSimpleName() + "\t" + ("" + error.getMessage()).replaceAll("\\s", " ");
    }
  }

  List<?> call(String method, List<String> args) throws Exception {
    var text = new StringDeserializer();
    switch (method) {
      case "producer" -> producer = new KafkaProducer<>(settings(args), new StringSerializer(), new StringSerializer());
      case "consumer" -> consumer = new KafkaConsumer<>(settings(args), text, text);
      case "shareConsumer" -> sharer = new KafkaShareConsumer<>(settings(args), text, text);
      case "close" -> close(Duration.ofMillis(number(args, 0)));
      case "initTransactions" -> producer.initTransactions();
      case "beginTransaction" -> producer.beginTransaction();
      case "commitTransaction" -> producer.commitTransaction();
      case "abortTransaction" -> producer.abortTransaction();
      case "sendAsync" -> sent.add(producer.send(record(args)));
      case "awaitSent" -> {
        for (var acknowledgement : sent) acknowledgement.get();
      }
      case "send" -> {
        return List.of(producer.send(record(args)).get().offset());
      }
      case "subscribe" -> {
        if (consumer != null) consumer.subscribe(args);
        else sharer.subscribe(args);
      }
      case "subscribeWithListener" -> consumer.subscribe(args, listener());
      case "callbacks" -> {
        return callbacks;
      }
      case "assign" -> consumer.assign(List.of(partition(args)));
      case "assignment" -> {
        return List.copyOf(consumer.assignment());
      }
      case "seek" -> consumer.seek(partition(args), number(args, 2));
      case "position" -> {
        return List.of(consumer.position(partition(args)));
      }
      case "commitSync" -> {
        if (sharer != null) {
          for (var error : sharer.commitSync().values()) if (error.isPresent()) throw error.get();
        } else if (args.isEmpty()) consumer.commitSync();
        else consumer.commitSync(Map.of(partition(args), new OffsetAndMetadata(number(args, 2))));
      }
      case "offsetForTime" -> {
        var found = consumer.offsetsForTimes(Map.of(partition(args), number(args, 2))).get(partition(args));
        return found == null ? List.of() : List.of(found.offset());
      }
      case "poll" -> {
        var wait = Duration.ofMillis(number(args, 0));
        var values = new ArrayList<String>();
        for (var record : consumer != null ? consumer.poll(wait) : sharer.poll(wait)) values.add(record.value());
        return values;
      }
      default -> throw new IllegalArgumentException(method);
    }
    return List.of();
  }

  void close(Duration timeout) {
    if (producer != null) producer.close(timeout);
    if (consumer != null) consumer.close(CloseOptions.timeout(timeout));
    if (sharer != null) sharer.close(timeout);
  }

  ConsumerRebalanceListener listener() {
    return new ConsumerRebalanceListener() {
      public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
        for (var partition : partitions) callbacks.add("assigned " + partition);
      }

      public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
        for (var partition : partitions) callbacks.add("revoked " + partition);
      }
    };
  }

  static Map<String, Object> settings(List<String> args) {
    var settings = new HashMap<String, Object>();
    for (int at = 0; at < args.size(); at += 2) settings.put(args.get(at), args.get(at + 1));
    return settings;
  }

  static ProducerRecord<String, String> record(List<String> args) {
    return new ProducerRecord<>(args.get(0), (int) number(args, 1), null, args.get(2));
  }

  static TopicPartition partition(List<String> args) {
    return new TopicPartition(args.get(0), (int) number(args, 1));
  }

  static long number(List<String> args, int at) {
    return Long.parseLong(args.get(at));
  }
}
