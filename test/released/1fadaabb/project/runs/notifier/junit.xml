<?xml version="1.0" encoding="UTF-8"?>
<testsuites>
  <testsuite name="kafka-trial" tests="1" failures="1" skipped="0">
    <testcase classname="kafka-trial" name="notifier seed o0s3treu4"><failure message="Record 1000004 was handled twice: POST http://chat.example/post has it twice.">FAIL handled-twice  Record 1000004 was handled twice: POST http://chat.example/post has it twice.   workload notifier
  1. feeder-1 sends record 1000004 to orders, key &apos;k7&apos;: { eventId: &apos;e-1000004&apos;, orderId: &apos;o-1000004&apos;, type: &apos;placed&apos;, version: 1, cents: 250 }
  2. notifier-1 reads record 1000004, at offset 0 of orders-1. (notifier.cjs:21)
  3. notifier-1 logs: received k7 {&quot;eventId&quot;:&quot;e-1000004&quot;,&quot;orderId&quot;:&quot;o-1000004&quot;,&quot;type&quot;:&quot;placed&quot;,&quot;version&quot;:1,&quot;cents&quot;:250}. (notifier.cjs:11)
  4. notifier-1 calls POST http://chat.example/post for record 1000004. (notifier.cjs:13)
  5. notifier-1 asks to commit offset 1 of orders-1 automatically, and gets no response.
  6. Fault: before the `OffsetCommit` request arrives, notifier-1 crashes and restarts after 50 ms.
  7. notifier-2 reads record 1000004 again, at offset 0 of orders-1. (notifier.cjs:21)
  8. notifier-2 logs: received k7 {&quot;eventId&quot;:&quot;e-1000004&quot;,&quot;orderId&quot;:&quot;o-1000004&quot;,&quot;type&quot;:&quot;placed&quot;,&quot;version&quot;:1,&quot;cents&quot;:250}. (notifier.cjs:11)
  9. notifier-2 calls POST http://chat.example/post for record 1000004 again. (notifier.cjs:13)
  10. notifier-2 commits offset 1 of orders-1 automatically: record 1000004 counts as done.
  cause   not-idempotent: notifier-1 wrote record 1000004 to POST http://chat.example/post, before its offset was committed. Kafka delivered the record again, and notifier-2 repeated the write. (notifier.cjs:13)
  fix     Kafka delivers at least once. Make the work idempotent (a unique key, an idempotency key), or commit the result and the offset in one transaction. A Kafka transaction must contain the offsets (`sendOffsets`, or `exactly_once_v2` in Kafka Streams).
  accept  Only if this behaviour is intended, add to `sinks`: `&apos;POST http://chat.example/post&apos;: { allowed: [&apos;handled-twice&apos;] }`
  seed    o0s3treu4_s2kkVQB1t18Ds7ORkh0vzF3VmMnfizJq00irCSlniv0OBa3NBrngIvpfcUnpyl3DUra2gHUex82FctORVcLGv1vSpRPhc4YcDNG8KhcDyzP
  report  reports/runs/t53ELv5fh5GN/report.html
  replay  npx trial replay t53ELv5fh5GNNDVC4uvwZ9typFpfvi42xXKR5PanEMBO2cOs6Kd1V6CCuKQnRmOv4R5wj2Ecb9iGblgR4KP3YR0ziX9pvotLXsDp8FNmP8vKBLk8fw4RR2nQvX6PYKBSnvPCATdEzxXHRt3d2x9EDu3kGpyKPcQnVXVRoyyw016UKRX8IJGfrPuAowUm0j2HMtcPAz8O0nnbSWpnsmIlpqfNXu3uXzgtHaNZQOe2WIbjeaG8RxDZjgN8UYnBNUmXmSUi21BUcEWnUGXGRBeutQGOcQztttWPxz3xqVcVwFYnidsOKhPuNXYBfhlcpeLDb3AaqHnQhRyxtAzLjqvJ1HgnyhnPqE6QFqfCCDWPkdcZQ9XxsPVbwzwMH5Xiwa18dXnrfK1phcOp1mKOtZMtKdiHqxTj4pO8y1ZOfwWpA4j6uwjrd99BlM5VoD6lsFgHEsnz8Bz4CM4YfdjnjEYHAOrKsooZr9BQ0rRSFVrtOQQoe9d1T6kTEkLYxyJzAPocUSTnH8ZPhBjOm9CNqQtaXEa715kH8jDkw7F5GDp6RSGcd6w1AbJDMiDeLp46rdiDWrufjbN9qdWB5hjUY9z6YmJVKAIZMxAooXXarD3ttGEJiQn0lTrZnOU3KzFfslnxtIIjSjRYdB1m1</failure></testcase>
  </testsuite>
</testsuites>
