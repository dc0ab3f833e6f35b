<?xml version="1.0" encoding="UTF-8"?>
<testsuites>
  <testsuite name="kafka-trial" tests="1" failures="1" skipped="0">
    <testcase classname="kafka-trial" name="produce-consume seed kip-101"><failure message="Acknowledged record 1 on orders-0 was never seen.">FAIL unseen  Acknowledged record 1 on orders-0 was never seen.   workload produce-consume
  1. client-1 sends record 1 to orders-0.
  2. It is acknowledged at offset 1.
  3. Fault: broker-2 crashes and restarts after 3.6 s.
  4. broker-3 becomes the leader of orders-0 in epoch 1.
  5. broker-1 truncates orders-0 from 2 to 1, to its high watermark.
  6. Fault: broker-3 crashes and restarts after 2.53 s.
  7. broker-1 becomes the leader of orders-0 in epoch 2, and its log lacks offset 1.
  8. The drain reads orders-0 to its end: the partition ends at offset 0.
  why     orders-0 reaches offset 1, because record 1 was acknowledged there; however, after all faults had ended the partition ends at offset 0.
  faults  2 faults: broker-2 crashes and restarts after 3.6 s; 1 ms after the first leader election of orders-0, broker-3 crashes and restarts after 2.53 s. Which of them are needed was not tested.
  repro   npx trial replay t5AnCBIdvQuiTIPqslmOOu2tvbOUUY8hOaKGpi5jibXOYdaNHPTW004iX1mrBz2xIoFjJHusFgcKpODuc22hFgRDWGkmIkbE9MD0gw7B4ukLE35ByBJysC6Ve5uYFXUJeXKGpklAG295WeP0GtGUR64D4jDmaSrxuMQLAvfRBEDzCBzqpQfQkB17ZQz6PKnDdiXioIxFYoW0DWpkbGysQ0EeIXDhraUOQgJvIcokoFLmGEceKtD5XmlIVOARQF1cwGPgY5LBKLqBQg5DXeBYXVg2RDLedXD1GVMFGjjNUWOrZjF0MTY70RmQBljxFwOiBX3TPLIyCWFmCfXCf1dnBh6LfmOFYFlspxwLC1qcItLNn9HWcvy5UpFUOpiwkXOqFv83xpULev9F2Ix3DkR2vTHCD5HAWVEecuIjEbVdUKHWkI08KxtfDVgH36jnxtu3XkF679CLAZJcX3mzqzF3YDjjaW0vqGlX9EhhyC4mtv5p8KuNFODs09n6Cvw8PXhaC9DKNZVdUDYejL31otJ5MRdC2lqte5ey
  report  r1/t5AnCBIdvQui/report.html</failure></testcase>
  </testsuite>
</testsuites>
