package com.example.shipping;

public record Order(long orderId, String customer, int cents) {}
