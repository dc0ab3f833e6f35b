<?xml version="1.0" encoding="UTF-8"?>
<testsuites>
  <testsuite name="kafka-trial" tests="1" failures="1" skipped="0">
    <testcase classname="kafka-trial" name="real seed 1"><failure message="Record 1000015 of topic orders was never handled: no row, output record or successful HTTP call contains its id.">FAIL never-handled  Record 1000015 of topic orders was never handled: no row, output record or successful HTTP call contains its id.   workload real
  1. real-1 calls POST http://outside/post {&quot;eventId&quot;:&quot;e-1000006&quot;,&quot;orderId&quot;:&quot;o-1000006&quot;,&quot;type&quot;:&quot;placed&quot;,&quot;version&quot;:1,&quot;cents&quot;:120} [idempotency-key: e-1000006] → 200.
  2. real-1 commits offset 2 of orders-2.
&gt; 3. feeder-1 sends record 1000015 to orders-2.
  4. real-1 reads offset 2 of orders-0, record 1000018: `k3: {&quot;eventId&quot;:&quot;e-1000018&quot;,&quot;orderId&quot;:&quot;o-1000018&quot;,&quot;type&quot;:&quot;placed&quot;,&quot;version&quot;:1,&quot;cents&quot;:120}`.
&gt; 5. real-1 reads offsets 2-4 of orders-2, records 1000015, 1000016 and 1000017: `k2: {&quot;eventId&quot;:&quot;e-1000015&quot;,&quot;orderId&quot;:&quot;o-1000015&quot;,&quot;type&quot;:&quot;shipped&quot;,&quot;version&quot;:3,&quot;cents&quot;:250}`, `k5: {&quot;eventId&quot;:&quot;e-1000016&quot;,&quot;orderId&quot;:&quot;o-1000016&quot;,&quot;type&quot;:&quot;placed&quot;,&quot;version&quot;:1,&quot;cents&quot;:250}` and `k2: {&quot;eventId&quot;:&quot;e-1000017&quot;,&quot;orderId&quot;:&quot;o-1000017&quot;,&quot;type&quot;:&quot;paid&quot;,&quot;version&quot;:2,&quot;cents&quot;:250}`.
  6. real-1 calls POST http://outside/post {&quot;eventId&quot;:&quot;e-1000018&quot;,&quot;orderId&quot;:&quot;o-1000018&quot;,&quot;type&quot;:&quot;placed&quot;,&quot;version&quot;:1,&quot;cents&quot;:120} [idempotency-key: e-1000018] → 200.
  7. real-1 commits offset 3 of orders-0.
  8. real-1 logs: received k2 {&quot;eventId&quot;:&quot;e-1000015&quot;,&quot;orderId&quot;:&quot;o-1000015&quot;,&quot;type&quot;:&quot;shipped&quot;,&quot;version&quot;:3,&quot;cents&quot;:250}.
&gt; 9. Fault: real-1 gets the failure response 200 {&quot;ok&quot;:false} for each HTTP call to http://outside, for 21.67 ms.
&gt; 10. real-1 calls POST http://outside/post {&quot;eventId&quot;:&quot;e-1000015&quot;,&quot;orderId&quot;:&quot;o-1000015&quot;,&quot;type&quot;:&quot;shipped&quot;,&quot;version&quot;:3,&quot;cents&quot;:250} [idempotency-key: e-1000015], but gets a failure response.
  11. real-1 calls POST http://outside/post {&quot;eventId&quot;:&quot;e-1000016&quot;,&quot;orderId&quot;:&quot;o-1000016&quot;,&quot;type&quot;:&quot;placed&quot;,&quot;version&quot;:1,&quot;cents&quot;:250} [idempotency-key: e-1000016], but gets a failure response.
  12. real-1 calls POST http://outside/post {&quot;eventId&quot;:&quot;e-1000017&quot;,&quot;orderId&quot;:&quot;o-1000017&quot;,&quot;type&quot;:&quot;paid&quot;,&quot;version&quot;:2,&quot;cents&quot;:250} [idempotency-key: e-1000017], but gets a failure response.
&gt; 13. real-1 commits offset 5 of orders-2.
  14. real-1 reads offsets 3-4 of orders-0, records 1000021 and 1000022: `k0: {&quot;eventId&quot;:&quot;e-1000021&quot;,&quot;orderId&quot;:&quot;o-1000021&quot;,&quot;type&quot;:&quot;paid&quot;,&quot;version&quot;:2,&quot;cents&quot;:250}` and `k3: {&quot;eventId&quot;:&quot;e-1000022&quot;,&quot;orderId&quot;:&quot;o-1000022&quot;,&quot;type&quot;:&quot;placed&quot;,&quot;version&quot;:1,&quot;cents&quot;:120}`.
  15. real-1 reads offsets 5-6 of orders-2, records 1000019 and 1000020: `k2: {&quot;eventId&quot;:&quot;e-1000019&quot;,&quot;orderId&quot;:&quot;o-1000019&quot;,&quot;type&quot;:&quot;shipped&quot;,&quot;version&quot;:3,&quot;cents&quot;:250}` and `k5: {&quot;eventId&quot;:&quot;e-1000020&quot;,&quot;orderId&quot;:&quot;o-1000020&quot;,&quot;type&quot;:&quot;placed&quot;,&quot;version&quot;:1,&quot;cents&quot;:250}`.
  16. real-1 calls POST http://outside/post {&quot;eventId&quot;:&quot;e-1000021&quot;,&quot;orderId&quot;:&quot;o-1000021&quot;,&quot;type&quot;:&quot;paid&quot;,&quot;version&quot;:2,&quot;cents&quot;:250} [idempotency-key: e-1000021] → 200.
  17. 15 more steps are left out.
  The finding follows from the steps with a &quot;&gt;&quot;.
  cause   swallowed-error: real-1 got a failure response for record 1000015, from its call POST http://outside/post. All the same, it committed offset 5 of orders-2.
  fix     Neither the handler nor its framework may drop the error: the record must come again or go to a dead-letter topic, and a request must fail.
  found   With 1 real process, it failed again in 5 of 5 runs.
  report  out/real/seed-1/report.html
  replay  node node_modules/kafka-trial/bin/trial.js replay r5-BcFBCsIwEAXQq5S_HrG6zCUUdJdmMSUThIZEZpKChNzd9zxUOINQ5BS9fLjELBF0I-89VFI3AWGXVFWW5-P1Xq7fag0E0IA1bt3g7utK2Gv8wWFsqMcGlzibTMwQApWeM-FQTg00ZvgD</failure></testcase>
  </testsuite>
</testsuites>
