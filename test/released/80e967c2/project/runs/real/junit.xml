<?xml version="1.0" encoding="UTF-8"?>
<testsuites>
  <testsuite name="kafka-trial" tests="1" failures="1" skipped="0">
    <testcase classname="kafka-trial" name="real seed a"><failure message="Record 1005202 was handled twice: POST http://outside/send has it twice.">FAIL handled-twice  Record 1005202 was handled twice: POST http://outside/send has it twice.   workload real
  1. feeder-1 sends record 1005202 to orders, key &apos;o-8100000&apos;: { eventId: &apos;e-1005202&apos;, orderId: &apos;o-8100000&apos;, type: &apos;shipped&apos;, version: 3, cents: 247 }
  2. real-1 reads record 1005202, at offset 11 of orders-0.
  3. real-1 logs: received o-8100000 {&quot;eventId&quot;:&quot;e-1005202&quot;,&quot;orderId&quot;:&quot;o-8100000&quot;,&quot;type&quot;:&quot;shipped&quot;,&quot;version&quot;:3,&quot;cents&quot;:247}.
  4. real-1 calls POST http://outside/send for record 1005202.
  5. real-1 is killed before it has committed an offset after record 1005202, which will be read again.
  6. real-1 reads record 1005202 again, at offset 11 of orders-0.
  7. real-1 calls POST http://outside/send for record 1005202 again.
  8. real-1 commits offset 22 of orders-0: record 1005202 counts as done.
  cause   not-idempotent: real-1 wrote record 1005202 to POST http://outside/send, before its offset was committed. Kafka delivered the record again, and real-1 repeated the write.
  fix     Kafka delivers at least once. Make the work idempotent (a unique key, an idempotency key), or commit the result and the offset in one transaction. A Kafka transaction must contain the offsets (`sendOffsets`, or `exactly_once_v2` in Kafka Streams).
  when    In this run records share orderId, the samples are steps of one entity and some amounts are large.
  accept  Only if this behaviour is intended, add to `sinks`: `&apos;POST http://outside/send&apos;: { allowed: [&apos;handled-twice&apos;] }`
  faults  One fault: kill after POST /send.
  found   With 1 real process, it failed again in 5 of 5 runs.
  report  o/real/seed-a/report.html
  replay  npx trial replay r4-vZhPj9sgEMW_ymquS1oGnNjm2FtPrdTeLB9QzHZRvM4Kk_6L8t2rcdhDOxwLpxfZCr9gZt4bZ4Dg7AwCnu0yzW7axR_-6ECgGIYBTn6me_YpuvDw-dOXrw_vV7dMMI6jGK4Q3PEcphXMcAUbwUgBx9m7JYJJH3YIAp7AwPY1AfH86o9g4BwmF1YQ8GpD9NGfFzDLZZ4FnNwvMHDaSylBwOp_u21dP4GhawL8-sGubvaLAxPDxd1ECThm4FgLrjJwVQmu9xyu93XgqA8MjvpQB650y-BKt3XgWncMrnVXB97onsEb3Vc680yrYa1Ww0yrYa1WQ6kzcJ2BjwKiDd9cJKtFKbeOJKXmIKU6JaWSIaXT2-5LTKqSalorWD_TjzPDSBsraOMt6ymUtVy8ZS1F7FomnrEyWcnKWtbOiH1b56F3LLWJXeehd8xJiF2nmztmJMTONXMBNvMRYjd12E2OXW1e4JGNtSJbZSJb1YpsnYlsXSuym4aP5k2T85d_guvu_fcAo-C629JdMalKqpM2Sd8Cr02B16XAuwdd08i6wbZXmdFBSVWk0jKDgpK6DIr1M10rgOq5aUkp9yVI3KKklIcSJPbuRJVbhMSmCyK1JUh8gsO-7UqQ-LyGfduXIOUGpE4WICH_F4NQyEd6lUZ0JXXSzfmoJ5IDvjlmm7RL2t-1S07a4d9O-N_3xHdU4ozYLKdKnA_bi8Iqe1G3kUrgFOxTBHG9CXjxP91k1mcb3GS-2_ni3m3rfpwe3UKruvVxporZ2ZfzZYkrjH8A</failure></testcase>
  </testsuite>
</testsuites>
