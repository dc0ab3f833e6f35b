spring:
  application:
    name: shipping
  kafka:
    bootstrap-servers: localhost:9092
    consumer:
      group-id: shipping
      auto-offset-reset: earliest
      value-deserializer: org.springframework.kafka.support.serializer.JacksonJsonDeserializer
      properties:
        spring.json.trusted.packages: com.example.shipping
    producer:
      acks: all
      value-serializer: org.springframework.kafka.support.serializer.JacksonJsonSerializer

shipping:
  await-send: true

logging:
  level:
    org.apache.kafka: warn

# Each of these profiles plants a mistake that README.md describes.
---
spring.config.activate.on-profile: send-not-awaited
shipping.await-send: false
---
spring.config.activate.on-profile: acks-1
spring.kafka.producer.acks: 1
