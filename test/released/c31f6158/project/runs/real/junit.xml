<?xml version="1.0" encoding="UTF-8"?>
<testsuites>
  <testsuite name="kafka-trial" tests="1" failures="1" skipped="0">
    <testcase classname="kafka-trial" name="real seed a"><failure message="Record 1000015 of topic orders was never handled: no row, output record or successful HTTP call contains its id.">FAIL never-handled  Record 1000015 of topic orders was never handled: no row, output record or successful HTTP call contains its id.   workload real
  1. feeder-1 sends record 1000015 to orders, key &apos;k0&apos;: { eventId: &apos;e-1000015&apos;, orderId: &apos;o-1000015&apos;, type: &apos;shipped&apos;, version: 3, cents: 250 }
  2. broker-3 appends record 1000015 to orders-0 at offset 6.
  3. real-1 reads record 1000015, at offset 6 of orders-0.
  4. real-1 logs: received k0 {&quot;eventId&quot;:&quot;e-1000015&quot;,&quot;orderId&quot;:&quot;o-1000015&quot;,&quot;type&quot;:&quot;shipped&quot;,&quot;version&quot;:3,&quot;cents&quot;:250}.
  5. Fault: real-1 gets the failure response 200 {&quot;ok&quot;:false} for each HTTP call to http://outside, for 70.53 ms.
  6. real-1 calls POST http://outside/post for record 1000015, but gets a failure response with the status 200.
  7. real-1 has one HTTP call hit by the failure response 200 {&quot;ok&quot;:false}: POST http://outside/post (3 times until 7.531 s).
  8. real-1 commits offset 10 of orders-0: record 1000015 counts as done.
  why     Kafka acknowledged it, in orders-0 at offset 6. 10 of 14 records had a side effect (POST http://outside/post), but this one had none.
  found   With 1 real process, it failed again in 5 of 5 runs.
  report  reports/runs/seed-a/report.html
  replay  npx trial replay r5-BcFBCsIwEAXQq5S_HrG6zCUUdJdmMSUThIZEZpKChNzd9zxUOINQ5BS9fLjELBF0I-89VFI3AWGXVFWW5-P1Xq7fag0E0IA1bt3g7utK2Gv8wWFsqMcGlzibTMwQApWeM-FQTg00ZvgD</failure></testcase>
  </testsuite>
</testsuites>
