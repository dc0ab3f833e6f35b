/**
 * Lists the package and API names by which `trial init` recognises a program with a Kafka client. A connection would be
 * better evidence, but `init` would have to start every script of a project to see it. The user can name any other
 * program with `-- COMMAND`.
 */

/** These patterns match packages with `kafka` in their names, and the clients and stream processors without it. */
export const GO_CLIENT = /^[\w.-]+\.\w+\/.*(?:kafka|sarama|franz-go|goka)/i
export const PYTHON_CLIENT = /kafka|faust|faststream|quixstreams|kstreams|bytewax/
/** Matches Kafka clients, and wrappers such as `nestjs-kafka` and `kafkajs-stream`. */
export const NODE_CLIENT =
  /^(?!@types\/|@testcontainers\/|kafka-trial|@kafkajs\/|kafkajs-(?:snappy|lz4))(?:@[\w.-]+\/)?[\w.-]*kafka[\w.-]*$/

/** Each client's API reads topics through these names. They only rank the programs: a run shows which one consumes. */
export const CONSUMER_APIS = {
  go: [
    // segmentio/kafka-go, confluent-kafka-go and Sarama
    'ReaderConfig',
    'NewConsumer',
    'NewConsumerGroup',
    'NewConsumerFromClient',
    'NewConsumerGroupFromClient',
    // franz-go, Watermill and Goka
    'ConsumeTopics',
    'NewSubscriber',
    'DefineGroup',
  ],
  jvm: [
    // kafka-clients and Kafka Streams
    'KafkaConsumer',
    'StreamsBuilder',
    'KStream',
    // Spring for Apache Kafka, Spring Cloud Stream, Reactor Kafka and MicroProfile Reactive Messaging
    'KafkaListener',
    'KafkaHandler',
    'StreamListener',
    'KafkaReceiver',
    'Incoming',
  ],
  python: [
    // confluent-kafka, kafka-python and aiokafka
    'Consumer',
    'DeserializingConsumer',
    'AvroConsumer',
    'KafkaConsumer',
    'AIOKafkaConsumer',
    // Bytewax, FastStream, Faust, Quix Streams and FastKafka
    'KafkaSource',
    'subscriber',
    'agent',
    'dataframe',
    'consumes',
  ],
  node: [
    // @platformatic/kafka, node-rdkafka, kafka-node and no-kafka
    'Consumer',
    'KafkaConsumer',
    'ConsumerGroup',
    'GroupConsumer',
    'SimpleConsumer',
    // NestJS
    'EventPattern',
    'MessagePattern',
  ],
}

/** Matches the types and factories through which clients, Kafka Streams, Spring and NestJS write to topics. */
export const PRODUCER_API =
  /kafka|producer|^(?:TopicPartition|KStream|KTable|StreamsBuilder|StreamBridge|ClientProxy)$/i

/** Among programs that are otherwise equal, one with such a name is tried first. */
export const isNamedLikeConsumer = (name: string): boolean => /consum|worker|listen|subscri|process|handler/i.test(name)
