<?xml version="1.0" encoding="UTF-8"?>
<testsuites>
  <testsuite name="kafka-trial" tests="1" failures="1" skipped="0">
    <testcase classname="kafka-trial" name="notifier seed a"><failure message="Record 1000013 of topic orders was never handled: nothing that the service left carries its id.">FAIL never-handled  Record 1000013 of topic orders was never handled: nothing that the service left carries its id.   workload notifier
  1. broker-3 appends record 1000013 to orders-0 at offset 6.
  2. notifier-1 reads record 1000013, at offset 6 of orders-0.
  3. Fault: the connection of notifier-1 to a host outside is reset before POST [WEBHOOK_URL], so its request does not arrive.
  4. notifier-1 commits offset 7 of orders-0: record 1000013 counts as done.
  5. notifier-1 gives up orders-0 in generation 1 of group shop.
  6. notifier-1 shuts down 1.83 s after the read, before it has written anything for record 1000013.
  7. notifier never writes anything for record 1000013.
  why     Kafka acknowledged it, in orders-0 at offset 6. 9 of 10 records had a side effect (POST [WEBHOOK_URL]), but this one had none. Only a service that drops records on purpose needs a `check` of its own.
  faults  One fault: cut before POST /services/TDUMMY/BDUMMY/dummySecretPathOfTheWebhook.
  found   With 1 real process, it failed again in 5 of 5 runs. The token runs that round again; the folder of the report replays this run exactly.
  repro   npx trial replay r1-JcXBCoQgFAXQX5G3dpD5hZhtFGTEIC5KryiTCi8L-vsWczbHUKkthQQmSQUX-BXX4nd4km9pjCF3NpK0IVSGGIdJC3WAr-RwKP2Z-_6run_-zPme4BhtXFscgo5YsMVaf2SttQ8
  report  o/notifier/seed-a/report.html</failure></testcase>
  </testsuite>
</testsuites>
