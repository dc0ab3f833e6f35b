<?xml version="1.0" encoding="UTF-8"?>
<testsuites>
  <testsuite name="kafka-trial" tests="1" failures="1" skipped="0">
    <testcase classname="kafka-trial" name="real seed a"><failure message="Record 1000020 was handled twice: POST http://outside/send has it twice.">FAIL handled-twice  Record 1000020 was handled twice: POST http://outside/send has it twice.   workload real
  1. feeder-1 sends record 1000020 to orders, key &apos;k1&apos;: { orderId: 1000020, cents: 250 }
  2. broker-3 appends record 1000020 to orders-0 at offset 11.
  3. real-1 reads record 1000020, at offset 11 of orders-0.
  4. broker-3 appends record 1000020 again to orders-0 at offset 13.
  5. real-1 calls POST http://outside/send for record 1000020.
  6. real-1 commits offset 13 of orders-0: record 1000020 counts as done.
  7. real-1 calls POST http://outside/send for record 1000020 again.
  why     It is the record in orders-0 at offset 11, and must be there only once.
  cause   repeated-input: Upstream sent record 1000020 a second time, at another offset, and the service repeated its write to POST http://outside/send.
  fix     Make the work idempotent by an id in the event or the request, and keep that id across restarts.
  when    In this run upstream sends an event twice.
  accept  Only if this behaviour is intended, add to `sinks`: `&apos;POST http://outside/send&apos;: { allowed: [&apos;handled-twice&apos;] }`
  faults  None: it happens without any fault.
  found   With 1 real process, it failed again in 5 of 5 runs.
  report  o4/seed-a/report.html
  replay  node node_modules/kafka-trial/bin/trial.js replay r3-i1YqSk3MUdJRykjMS8lJTdEtKc9MTlXSMdSJjo6N1ckrzcnRUcouSkwrUdKpVipKLUhNLElNcS1LzSspVrIyrI0FAA</failure></testcase>
  </testsuite>
</testsuites>
