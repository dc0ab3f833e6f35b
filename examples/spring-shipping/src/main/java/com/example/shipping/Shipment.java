package com.example.shipping;

public record Shipment(long orderId, String recipient) {}
