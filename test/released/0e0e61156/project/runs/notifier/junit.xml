<?xml version="1.0" encoding="UTF-8"?>
<testsuites>
  <testsuite name="kafka-trial" tests="1" failures="1" skipped="0">
    <testcase classname="kafka-trial" name="notifier seed 1ra4zrnlkp"><failure message="Record 1000004 was handled twice: POST http://chat.example/rooms/general/post has it twice.">FAIL handled-twice  Record 1000004 was handled twice: POST http://chat.example/rooms/general/post has it twice.   workload notifier
&gt; 1. feeder-1 sends record 1000004 to orders-1.
&gt; 2. notifier-1 reads offset 0 of orders-1, record 1000004: `k4: {&quot;eventId&quot;:&quot;e-1000004&quot;,&quot;orderId&quot;:&quot;o-1000004&quot;,&quot;type&quot;:&quot;placed&quot;,&quot;version&quot;:1,&quot;cents&quot;:250}`. (notifier.cjs:21)
  3. notifier-1 logs: received k4 {&quot;eventId&quot;:&quot;e-1000004&quot;,&quot;orderId&quot;:&quot;o-1000004&quot;,&quot;type&quot;:&quot;placed&quot;,&quot;version&quot;:1,&quot;cents&quot;:250}. (notifier.cjs:11)
&gt; 4. notifier-1 calls POST http://chat.example/rooms/general/post {&quot;eventId&quot;:&quot;e-1000004&quot;,&quot;orderId&quot;:&quot;o-1000004&quot;,&quot;type&quot;:&quot;placed&quot;,&quot;version&quot;:1,&quot;cents&quot;:250} → 200 {}. (notifier.cjs:13)
&gt; 5. notifier-1 asks to commit offset 1 of orders-1 automatically, but gets no response.
&gt; 6. Fault: before the `OffsetCommit` request arrives, notifier-1 crashes and restarts after 50 ms.
&gt; 7. notifier-1 reads offset 0 of orders-1 again, record 1000004: `k4: {&quot;eventId&quot;:&quot;e-1000004&quot;,&quot;orderId&quot;:&quot;o-1000004&quot;,&quot;type&quot;:&quot;placed&quot;,&quot;version&quot;:1,&quot;cents&quot;:250}`. (notifier.cjs:21)
  8. notifier-1 logs: received k4 {&quot;eventId&quot;:&quot;e-1000004&quot;,&quot;orderId&quot;:&quot;o-1000004&quot;,&quot;type&quot;:&quot;placed&quot;,&quot;version&quot;:1,&quot;cents&quot;:250}. (notifier.cjs:11)
&gt; 9. notifier-1 calls POST http://chat.example/rooms/general/post {&quot;eventId&quot;:&quot;e-1000004&quot;,&quot;orderId&quot;:&quot;o-1000004&quot;,&quot;type&quot;:&quot;placed&quot;,&quot;version&quot;:1,&quot;cents&quot;:250} → 200 {}. (notifier.cjs:13)
&gt; 10. notifier-1 commits offset 1 of orders-1 automatically.
  A &quot;&gt;&quot; marks what concerns the finding, and a fault only if it was shown to be needed.
  cause   not-idempotent: notifier-1 wrote record 1000004 to POST http://chat.example/rooms/general/post, before its offset was committed. Kafka delivered the record again, and notifier-1 repeated the write. (notifier.cjs:13)
  fix     Kafka delivers at least once. Make the work idempotent by an id of the record, or commit the result and the offset in one transaction.
  accept  Only if this behaviour is intended, add to `sinks`: `&apos;POST http://chat.example/rooms/general/post&apos;: { allowed: [&apos;handled-twice&apos;] }`
  seed    a_s323kgukXMCG1pyKQA --brokers 1 --scenario &apos;kill before OffsetCommit&apos;
  report  out/notifier/t6IkxmjS8v1H/report.html
  replay  node node_modules/kafka-trial/bin/trial.js replay t6IkxmjS8v1HMuMWi3jyPfwJLh0tc6Ex4gorJ6FX55J0Cs2hU8H5hEeS9sJpoUjwGkOE6o64NJDTRHnFHO1SYhoQeKqGoMDvjRQyd5a9FS2cqvLiaQgpCESTUMB6s4R8pNyZN2OXtEbC1s5L0SPFLZ6wEFplZ9wqcJymq8VU8kAXtCPZxLvXu0FfiawavOAOvAXLz32isukv61Lnr75BCVLSkzuRNbfcCjJnK9kmjD5QyBHbHaV9BfFtICojOsaQFkFHQFtp2FwhLvQ8h3hBBfoYSjaWS1yCru2x7F7tkX6O5PTXnPV196UBYgXGOOAMJ7RM1VqGNi6b62eRksjH8vbXz6yh2mY5EEInAYKvY5xH3tp5vcqKDGsWP9pulcVpQgzNNFnwjk8aDKImazk6yNSqylHJIOq27IfEg7rhDZFmoVxhxorgrbQ5yHuQB1yMyLi0X8DNA36tXoNdwNNFVIfIkcY0GVXXfiFbYSawVxsvfctPLjYthtgxM10sOgq8lHXmURs7Fd5zh1kQIm11l2K9yrlwsVVod1dSiZPyyPep4AeUl5EAg8kjT2tpVhi1WTaiTrcvcZuJMpcLNJE7HUJPIImSKpq828uQDdZo62p48fSRM7z914v7Ia5alHhOgZuet5</failure></testcase>
  </testsuite>
</testsuites>
