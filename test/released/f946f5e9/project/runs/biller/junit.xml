<?xml version="1.0" encoding="UTF-8"?>
<testsuites>
  <testsuite name="kafka-trial" tests="1" failures="1" skipped="0">
    <testcase classname="kafka-trial" name="biller seed again"><failure message="Record 1000013 was handled twice: table bills has it twice.">FAIL handled-twice  Record 1000013 was handled twice: table bills has it twice.   workload biller
  1. broker-3 appends record 1000013 to orders-0 at offset 10.
  2. biller-1 reads record 1000013, at offset 10 of orders-0.
  3. biller-1 writes record 1000013 to its database: INSERT INTO bills VALUES (1000013) → INSERT 0 1.
  4. biller-1 is killed before it has committed an offset after record 1000013, which will be read again.
  5. biller-1 reads record 1000013 again, at offset 10 of orders-0.
  6. biller-1 writes record 1000013 again to its database: INSERT INTO bills VALUES (1000013) → INSERT 0 1.
  7. biller-1 commits offset 11 of orders-0: record 1000013 counts as done.
  why     It is the record in orders-0 at offset 10, and must be there only once.
  cause   not-idempotent: biller-1 wrote record 1000013 to table bills, before its offset was committed. Kafka delivered the record again, and biller-1 repeated the write.
  fix     Kafka delivers at least once. Make the work idempotent (a unique key, an idempotency key), or use a transaction. Only if a repetition does no harm, accept it with `allowed: [&apos;handled-twice&apos;]`.
  faults  One fault: kill after postgres INSERT bills.
  found   With 1 real process, it failed again in 1 of 1 run. The token runs that round again; the folder of the report replays this run exactly.
  repro   npx trial replay r1-i1ZKyszJSS1S0lHKSMxLyUlN0S0pz0xOVdIx1ImOjlbKzszJUdJRSkwrSS1SKMgvLkkvSi1W8PQLdg0KUQBpLVaKjY2NBQA
  report  o/pg/seed-again/report.html</failure></testcase>
  </testsuite>
</testsuites>
