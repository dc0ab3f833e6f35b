<?xml version="1.0" encoding="UTF-8"?>
<testsuites>
  <testsuite name="kafka-trial" tests="1" failures="1" skipped="0">
    <testcase classname="kafka-trial" name="copier seed a"><failure message="Record 1000015 of topic orders was never handled: no row, output record or successful HTTP call contains its id.">FAIL never-handled  Record 1000015 of topic orders was never handled: no row, output record or successful HTTP call contains its id.   workload copier
  input   orders, key &apos;k0&apos;: { id: 1000015, cents: 865 }
          orders, key &apos;k1&apos;: { id: 1000016, cents: 993 }
          orders, key &apos;k0&apos;: { id: 1000017, cents: 571 }
          orders, key &apos;k1&apos;: { id: 1000018, cents: 789 }
  1. feeder-1 sends record 1000015 to orders, key &apos;k0&apos;: { id: 1000015, cents: 865 }
  2. broker-3 appends record 1000015 to orders-0 at offset 6.
  3. copier-1 reads record 1000015, at offset 6 of orders-0.
  4. copier-1 commits offset 7 of orders-0: record 1000015 counts as done.
  5. copier-1 is killed before it has written anything for record 1000015.
  6. copier-1 takes over orders-0 in generation 3 of group shop.
  7. copier-1 resumes at offset 7 of orders-0: copier never writes anything for record 1000015.
  why     Kafka acknowledged it, in orders-0 at offset 6. 9 of 10 records had a side effect (topic invoices), but this one had none. If the service drops such records on purpose, set `checked: false` for their feed and add `sinks`.
  cause   commit-before-work: copier-1 committed offset 7 of orders-0 before it had written anything for record 1000015. Then it was killed.
  fix     Commit the offset after the work has succeeded. If the client commits by itself, await the work in the handler, or switch automatic commits off.
  docs    kafka-trial/docs/guides/common-mistakes.md#commit-before-work
  accept  Only if this behaviour is intended, add to `sinks`: &apos;topic invoices&apos;: { allowed: [&apos;never-handled&apos;] }
  faults  One fault: kill before Produce invoices.
  found   With 1 real process, it failed again in 5 of 5 runs. The token repeats that experiment; the folder of the report replays this run exactly.
  repro   npx trial replay r2-zZffiqMwGMVfZTjXGUjSiX9yuU-w9-qFa77ZDRUtMS3MiO--OCik2xYaWKf1SoQk_M7xnCQFmv5gyYGhoxO51z91Z1oyYIIVRYG9bVsw_KL33tHLT9ebY0Mvtjv1tqEBVVWxYoSjpndmgC5G1B6aMzStpc5DLy-vAgzv0BioM2Dw_cE20OidITeA4VA7b73tu6_Re_qAxp6DYbCf9PXNGmjBYLvD0UOPMLWvoTGWONXtkUrosYQ1JbTg8yNYiYY6P5TQOy6maZ6MyECnXGWZ4pmcGOzwox6otR1Be3ekif1fBPEvgoxAkAGCUOpBCBcu7CIQdgFCkjwK4cKFtwiEtwAhz-WzuKAiEFSAIGX-LC4kEQjJmQvZvQgVg6_db_JzO63FsKZr_UVXn1exlhXnsa627Yyki2qW49uaLo2QJj2Thj-Lu1kEQhYi8Lvd3TpjeQRCHiCobPcsLgh-P4PgoQ3qboYrIUvZauyqzrLCI0MlIjpThJ2Z3di5tncvoiLFeUVed2_zyIiI5hJhc6n0-hlte40jikqERZVm13fSK3kQy6YiEraSL_Od52FrcyIKTYSFJm4cGrY_LkfUlwzrK-HfE9kLjWXEJUWGl5QkTR6kccSdRIZ3klTdiGw1VdVf
  report  o/copier/seed-a/report.html</failure></testcase>
  </testsuite>
</testsuites>
