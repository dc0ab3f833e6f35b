<?xml version="1.0" encoding="UTF-8"?>
<testsuites>
  <testsuite name="kafka-trial" tests="1" failures="1" skipped="0">
    <testcase classname="kafka-trial" name="notifier seed 23ve3jni9m"><failure message="Record 1000004 was handled twice: POST http://chat.example/rooms/general/post has it twice.">FAIL handled-twice  Record 1000004 was handled twice: POST http://chat.example/rooms/general/post has it twice.   workload notifier
&gt; 1. feeder-1 sends record 1000004 to orders-0.
&gt; 2. notifier-1 reads offset 0 of orders-0, record 1000004: `k2: {&quot;eventId&quot;:&quot;e-1000004&quot;,&quot;orderId&quot;:&quot;o-1000004&quot;,&quot;type&quot;:&quot;placed&quot;,&quot;version&quot;:1,&quot;cents&quot;:250}`. (notifier.cjs:21)
  3. notifier-1 logs: received k2 {&quot;eventId&quot;:&quot;e-1000004&quot;,&quot;orderId&quot;:&quot;o-1000004&quot;,&quot;type&quot;:&quot;placed&quot;,&quot;version&quot;:1,&quot;cents&quot;:250}. (notifier.cjs:11)
&gt; 4. notifier-1 calls POST http://chat.example/rooms/general/post {&quot;eventId&quot;:&quot;e-1000004&quot;,&quot;orderId&quot;:&quot;o-1000004&quot;,&quot;type&quot;:&quot;placed&quot;,&quot;version&quot;:1,&quot;cents&quot;:250} → 200 {}. (notifier.cjs:13)
&gt; 5. notifier-1 asks to commit offset 1 of orders-0 automatically, but gets no response.
&gt; 6. Fault: before the `OffsetCommit` request arrives, notifier-1 crashes and restarts after 50 ms.
  7. notifier-2 takes over orders-0 from notifier-1.
&gt; 8. notifier-2 reads offset 0 of orders-0 again, record 1000004: `k2: {&quot;eventId&quot;:&quot;e-1000004&quot;,&quot;orderId&quot;:&quot;o-1000004&quot;,&quot;type&quot;:&quot;placed&quot;,&quot;version&quot;:1,&quot;cents&quot;:250}`. (notifier.cjs:21)
  9. notifier-2 logs: received k2 {&quot;eventId&quot;:&quot;e-1000004&quot;,&quot;orderId&quot;:&quot;o-1000004&quot;,&quot;type&quot;:&quot;placed&quot;,&quot;version&quot;:1,&quot;cents&quot;:250}. (notifier.cjs:11)
&gt; 10. notifier-2 calls POST http://chat.example/rooms/general/post {&quot;eventId&quot;:&quot;e-1000004&quot;,&quot;orderId&quot;:&quot;o-1000004&quot;,&quot;type&quot;:&quot;placed&quot;,&quot;version&quot;:1,&quot;cents&quot;:250} → 200 {}. (notifier.cjs:13)
&gt; 11. notifier-2 commits offset 1 of orders-0 automatically.
  The finding follows from the steps with a &quot;&gt;&quot;.
  cause   not-idempotent: notifier-1 wrote record 1000004 to POST http://chat.example/rooms/general/post, before its offset was committed. Kafka delivered the record again, and notifier-2 repeated the write. (notifier.cjs:13)
  fix     Kafka delivers at least once. Make the work idempotent by an id of the record, or commit the result and the offset in one transaction.
  accept  Only if this behaviour is intended, add to `sinks`: `&apos;POST http://chat.example/rooms/general/post&apos;: { allowed: [&apos;handled-twice&apos;] }`
  seed    23ve3jni9m_s24HTmyzzj9F4MzcliWqD1EY98tF6mXhO8Th1xSLivW2Wic1KwETSwrGhfxGN8urCSnXJ1pjUvPfvlcZ9J7VbMBKQM7ClTupfeDhC7s2VWfTwwxD5BNuhqHYgT2VebThFwYn79SqYv8vVXx8vcQFt1dvloAXNgwqWOeF
  report  out/notifier/t51qtzozeBDh/report.html
  replay  node node_modules/kafka-trial/bin/trial.js replay t51qtzozeBDhOQttTTyufwiFhGopwbkr5TUjwKMZIF18J5E9djnrn8cTGkXS3O3a3yMA2KyYEnZvLY3bE7yVMeCLUgTm5SpW3NBGV4aT9tMb11fqDvpBkSnk0MrY0M4T4gqS5EWtv0XzhLRekFHuvkOorfhPVJqVoa3p8Mww3S9J33qnaPqE4EWkVJ9sB4lmKRmJOzI6QEZiCWIvd7vgi6TpLMYtdnpsjB6IbfUUsLFJeUdxHECfMOazcFPgTX636DEDzjftwOmeqNHkx1NIS6C7HcesLIKg2aX2shI6myTfwMvqKl4LO895CGXWhseOoulgSuurws5JOtKjwMFA0D8Lui3KLfBgTxdzItgjl6NBOSwg8yPlUwbuXpMszePRiwciVB85niIiDArUwmC8HbpKlKQkjtTOsGBdQZ2TzH9oJDY6Jm8GbYNMJiOYy5e2yeoRxbIUxMT67aBJjndjmZbDRjo4FvCul2QXmf626y6Bhu35q59mg3lMVdnpA7CnSJc9YPS0FI6W7RE7mCJJEFaN38hVuE2oTBzMLX2uHsoB173sdhXhobwmZ4QpzqSVPeumuqZW6uDr6UGGOZKsjskRslpSbDP3OI91LF2uSBx6aS6tTseJD0Xdv</failure></testcase>
  </testsuite>
</testsuites>
