<?xml version="1.0" encoding="UTF-8"?>
<testsuites>
  <testsuite name="kafka-trial" tests="1" failures="0" skipped="0">
    <testcase classname="kafka-trial" name="served seed a"></testcase>
  </testsuite>
</testsuites>
