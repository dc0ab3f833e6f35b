<?xml version="1.0" encoding="UTF-8"?>
<testsuites>
  <testsuite name="kafka-trial" tests="1" failures="1" skipped="0">
    <testcase classname="kafka-trial" name="real seed a"><failure message="Record 1000015 of topic orders was never handled: no row, output record or successful HTTP call contains its id.">FAIL never-handled  Record 1000015 of topic orders was never handled: no row, output record or successful HTTP call contains its id.   workload real
  input   orders, key &apos;k2&apos;: { eventId: 1000015, shop: &apos;[SHOP_KEY]&apos; }
          orders, key &apos;k2&apos;: { eventId: 1000019, shop: &apos;[SHOP_KEY]&apos; }
          ... and 4 more in the run folder
  1. real-1 reads offsets 0-1 of orders-1, records 1000002 and 1000005: `k4: {&quot;eventId&quot;:1000002,&quot;shop&quot;:&quot;[SHOP_KEY]&quot;}` and `k1: {&quot;eventId&quot;:1000005,&quot;shop&quot;:&quot;[SHOP_KEY]&quot;}`.
  2. real-1 calls POST http://outside/post {&quot;eventId&quot;:1000002,&quot;shop&quot;:&quot;[SHOP_KEY]&quot;} [idempotency-key: 1000002] → 200.
  3. real-1 commits offset 2 of orders-1.
&gt; 4. feeder-1 sends record 1000015 to orders-2.
&gt; 5. real-1 reads offsets 2-3 of orders-2, records 1000015 and 1000016: `k2: {&quot;eventId&quot;:1000015,&quot;shop&quot;:&quot;[SHOP_KEY]&quot;}` and `k5: {&quot;eventId&quot;:1000016,&quot;shop&quot;:&quot;[SHOP_KEY]&quot;}`.
  6. real-1 logs: received k2 {&quot;eventId&quot;:1000015,&quot;shop&quot;:&quot;[SHOP_KEY]&quot;}.
  7. Fault: real-1 gets the failure response 200 {&quot;ok&quot;:false} for each HTTP call to http://outside, for 21.72 ms.
&gt; 8. real-1 calls POST http://outside/post {&quot;eventId&quot;:1000015,&quot;shop&quot;:&quot;[SHOP_KEY]&quot;} [idempotency-key: 1000015], but gets a failure response.
  9. real-1 calls POST http://outside/post {&quot;eventId&quot;:1000016,&quot;shop&quot;:&quot;[SHOP_KEY]&quot;} [idempotency-key: 1000016], but gets a failure response.
&gt; 10. real-1 commits offset 4 of orders-2.
  11. real-1 reads offsets 4-5 of orders-2, records 1000019 and 1000020: `k2: {&quot;eventId&quot;:1000019,&quot;shop&quot;:&quot;[SHOP_KEY]&quot;}` and `k5: {&quot;eventId&quot;:1000020,&quot;shop&quot;:&quot;[SHOP_KEY]&quot;}` (the last of 5 such steps).
  12. real-1 calls POST http://outside/post {&quot;eventId&quot;:1000020,&quot;shop&quot;:&quot;[SHOP_KEY]&quot;} [idempotency-key: 1000020] → 200 (the last of 10 such steps).
  13. real-1 commits offset 6 of orders-2 (the last of 5 such steps).
  A &quot;&gt;&quot; marks what concerns the finding, and a fault only if it was shown to be needed.
  cause   swallowed-error: real-1 got a failure response for record 1000015, from its call POST http://outside/post. All the same, it committed offset 4 of orders-2.
  fix     Neither the handler nor its framework may drop the error: the record must come again or go to a dead-letter topic, and a request must fail.
  found   With 1 real process, it failed again in 5 of 5 runs.
  warning Masked: [SHOP_KEY] from the environment. List what is no secret in `harmless` of the definition.
  report  out/real/seed-a/report.html
  replay  node node_modules/kafka-trial/bin/trial.js replay r6-1ZdRa9swFIX_SjkPe1KZpSRNKuhLYbCxhxa6l2Gboto3rYgrBUkObMb_fbiLG3BHQGAz7CdjENZ379E5uikcqQoMhg7kLl-UKSsqwThL0xSOtrUnMDzR1jq6uL97-HHxeW99AANYAx9UqD2kSBKGJ1v-gkSTwe4yyK2qPLVo8zxnaQNHhXWlh0wbqACZMBSVJhMgjy-XHAxbSHgyJRiC3esCEtaV5DwY9soFHbQ1b6t31P1tl4DB69_09k2XkJxBm30dIBuUKqi_WzqoqqYMsslABzLhW5lB8qR7OMvgX-w-g8zQNJ4KR0F6W7uCbsgctLPmlUz4ZNQr3Tx8vbt__P7lZ9tmaNvu50Ql5DpZbTarZCNaBu1vladKG4IMrqaWjYHM35GXQ2QRiyzmgSzekcUQeRGLvJgH8knYiyHyMhZ5OQ_kk7D5EHkVi7yaB_JJ2Ksh8lUs8tXkyDlDUO6ZQufevWf2RtKfrl5yfR-Om-vWOqWrrgQyzbvyjZsEZ9Szji3leh7qOZMEm1jkzdyQP3T5Ohb5eh7IZzyCJ5HMPPkfJrFmvcb6wh83M7kpnLk48NhM4SNnyvTqiI0QPnKE_EML_BgIfBAIUzc71hz4yOYwebNFrBWIka1g7Gvvh3lOxA50YuSBbvKLvYid38TI81ubd0d259Q2gDVt_gc</failure></testcase>
  </testsuite>
</testsuites>
