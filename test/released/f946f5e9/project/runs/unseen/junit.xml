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
  8. The drain reads orders-0 to its end: the partition has no record after offset 0.
  why     orders-0 reaches offset 1, because record 1 was acknowledged there; however, after all faults had ended the partition has no record after offset 0.
  faults  2 faults: broker-2 crashes and restarts after 3.6 s; 1 ms after the first leader election of orders-0, broker-3 crashes and restarts after 2.53 s. Without any one of them this failure does not occur, as tested.
  repro   npx trial replay t5AnCBIdROKcSRVSxyEGOwtUZU8HwrPTZnfx5YInQ5Oa8SymHbI6HUTJ0z3wZPaMY7KMBEpUVofosyC7YRYuos2GXDVIBlqLK2e54Cxuonm4aRwRjPro7GZClb2xgziP3c30sZhDYupWns1b8z0bIMNbRObZSb33avHmPFghP2V7CnL79r495oCN76iusCgVWEWyq8onSYY3zBNsJBeQtmgqTU9UuisX2dKYWSDJIZooP56jJ5YyHKABH9acxilKKq7i0uesJFKgoPmjGkcFmPeSAEgDsjpgrE1NFIHdOwmeDkfWbfB6bXZhNCLMIEqv3y0q63w0GTUsXcUegUYjj3MCxnYeYayAvPkyNWVLZUHkV1YixoIIA5jlrAyghwWFhQkEE83BJ8AbEhcE9gtvbefMLMNBCmGfK07aCF7V6mdw19WnO5vnPjn0BhwljX4MsmiwKdBOxUUEQn1zIvyhYNA0vMQPHxDZcCEiCvT09UA916tQ0ucPdiHFvw0nKeNSNKN0eQSRBeHoYhvVLRcmIKx3mLYxD2Mi
  report  o/kip-101-truncation-to-high-watermark/t5AnCBIdROKc/report.html</failure></testcase>
  </testsuite>
</testsuites>
