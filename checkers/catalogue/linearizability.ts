/** The anomalies of the checker `linearizable`. */
import { defineAnomalies } from './anomaly.ts'

export const LINEARIZABILITY_ANOMALIES = defineAnomalies([
  {
    id: 'nonlinearizable',
    title: 'No order of the operations explains the results',
    checker: 'linearizable',
    definition:
      'No single order of all operations explains every result. In such an order, an operation that completed ' +
      'before another was invoked must come first.',
    forbiddenBy: [],
    example: [
      'client 1: write 1                        invoke',
      'client 1: write 1                        ok',
      'client 2: read                           invoke',
      'client 2: read                           ok, null',
      '',
      'The read began after the write had completed, but did not return its value.',
    ],
    falseAlarm:
      'A model that the system does not guarantee (reads from followers may be stale, and a crash frees a ' +
      'session-lock, but no mutex); operations recorded as failed that took effect; a history merged from machines ' +
      'with different clocks.',
    link: 'https://jepsen.io/consistency/models/linearizable',
  },
  {
    id: 'wrong-result-type',
    title: 'Result of the wrong type after a fault',
    checker: 'linearizable',
    definition:
      'In a trial with faults, an operation returned a result of a type that its model or collection checker does ' +
      'not accept. Without faults, the same operations gave no such result.',
    forbiddenBy: [],
    example: [
      'client 1: read                           ok, 5',
      'nemesis:  the database crashes',
      'client 1: read                           ok, null',
      '',
      'A read of a counter must return a whole number.',
    ],
    falseAlarm: 'A client that catches an error and returns a placeholder, such as false, instead of throwing.',
    link: 'https://jepsen.io/consistency/models/linearizable',
  },
])
