<?xml version="1.0" encoding="UTF-8"?>
<testsuites>
  <testsuite name="kafka-trial" tests="1" failures="1" skipped="0">
    <testcase classname="kafka-trial" name="produce-consume seed kip-101"><failure message="Acknowledged record 1 on orders-0 was never seen.">FAIL unseen  Acknowledged record 1 on orders-0 was never seen.   workload produce-consume
  1. client-1 sends record 1 to orders-0.
  2. Record 1 is acknowledged at offset 1.
  3. Fault: broker-2 crashes and restarts after 3.6 s.
  4. broker-3 becomes the leader of orders-0 in epoch 1.
  5. broker-1 truncates orders-0 from 2 to 1, which is its high watermark.
  6. Fault: broker-3 crashes and restarts after 2.53 s.
  7. broker-1 becomes the leader of orders-0 in epoch 2, and its log lacks offset 1.
  8. broker-3 truncates orders-0 from 2 to 1, which is its high watermark. That was the last copy of record 1.
  9. The final read reaches the end of orders-0: the partition has no record after offset 0.
  why     orders-0 reaches offset 1, because record 1 was acknowledged there; however, after all faults had ended the partition has no record after offset 0.
  cause   enabled-defect: The trial has the defect KIP-101 switched on. A replica that becomes a follower truncates its log to its own high watermark. This lags one fetch behind the leader, so the replica discards committed records.
  fix     The release that has fixed it is 0.11.0.
  docs    kafka-trial/docs/guides/common-mistakes.md#causes-outside-your-code
  faults  2 faults: broker-2 crashes and restarts after 3.6 s; 1 ms after the first leader election of orders-0, broker-3 crashes and restarts after 2.53 s. Which of them are needed was not tested.
  repro   npx trial replay unseen.trial.json
  report  o/unseen/seed-kip-101/report.html</failure></testcase>
  </testsuite>
</testsuites>
