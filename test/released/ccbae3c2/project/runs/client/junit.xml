<?xml version="1.0" encoding="UTF-8"?>
<testsuites>
  <testsuite name="kafka-trial" tests="1" failures="1" skipped="0">
    <testcase classname="kafka-trial" name="client-library seed a"><failure message="Acknowledged record 1.64 on records-2 disappeared.">FAIL lost-write  Acknowledged record 1.64 on records-2 disappeared.   workload client-library
  1. Fault: the connection of producer to broker-3 is reset before Produce, so its request does not arrive.
  2. producer sends record 1.64 to records-2.
  3. Record 1.64 is acknowledged at offset 21.
  4. final-reader reads record 1.63 at offset 21 of records-2.
  5. final-reader has read records-2 through offset 22, and no reader ever got record 1.64.
  why     Record 1.64 was stored at offset 21 of records-2, because it was acknowledged there; however, readers passed that offset and found record 1.63 there.
  cause   client-library: No monitor saw the cluster break a rule, so the client is at fault. Its requests do not name the library or its version.
  docs    kafka-trial/docs/guides/common-mistakes.md#bugs-of-a-client-library
  faults  cut before Produce.
  found   It failed again in 1 of 1 run. The token repeats that experiment; the folder of the report replays this run exactly.
  repro   npx trial client c1-i1bKyS8u0S0vyixJVdJRSlTSUcouSkwrUdKJjq5WSksszSlRslJKLi1R0lEqyM_MA_GSUtPyi1IVAoryU0qTU5VqY2NjAQ --producer &apos;node producer.cjs&apos;
  report  o/client/seed-a/report.html</failure></testcase>
  </testsuite>
</testsuites>
