package com.example.shipping;

import org.springframework.beans.factory.annotation.Value;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.stereotype.Component;

/** Sends a shipment for each order, at least once. */
@Component
class OrderListener {
  private final KafkaTemplate<String, Shipment> kafka;
  private final boolean awaitsSend;

  OrderListener(KafkaTemplate<String, Shipment> kafka, @Value("${shipping.await-send}") boolean awaitsSend) {
    this.kafka = kafka;
    this.awaitsSend = awaitsSend;
  }

  @KafkaListener(topics = "orders")
  void ship(Order order) {
    var sent = kafka.send("shipments", order.customer(), new Shipment(order.orderId(), order.customer()));
    // The container commits the offset when this method returns, so the brokers must have the shipment by then.
    if (awaitsSend) {
      sent.join();
    }
  }
}
