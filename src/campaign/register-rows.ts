/** The rows of `trial guarantees` about linearizability. guarantee-rows.ts has the others. */
import type { GuaranteeRow } from './guarantee-row.ts'

export const REGISTER_ROWS: readonly GuaranteeRow[] = [
  {
    id: 'register-local-reads',
    question: 'linearizable',
    label: 'register, reads from a local view',
    configuration: 'a register over a partition, acks=all, reads from a local view',
    workload: 'register-local-reads',
    profile: 'safe',
    beyondBudget: false,
    claim:
      'A view that a consumer builds from the log lags behind it: a read from the view can miss a write that has ' +
      'completed, so it is not linearizable.',
    witnesses: ['nonlinearizable'],
    search: { small: 'client-is-cut-off', operations: 4 },
    marks: [],
    expected: 'a stale read witnessed',
    mayBreak: true,
  },
  {
    id: 'register-log-reads',
    question: 'linearizable',
    rulesOut: ['loss', 'stale'],
    label: 'register, reads through the log',
    configuration: 'the same, but a read appends a command and waits until the view has applied it',
    workload: 'register-log-reads',
    profile: 'safe',
    beyondBudget: false,
    claim:
      'A partition with acks=all orders its records consistently with real time: a register whose reads, writes and ' +
      'compare-and-sets all go through the log is linearizable.',
    witnesses: [],
    faces: ['register-local-reads'],
    search: { small: 'isolated-leader', operations: 4 },
    holds: 'every history is linearizable',
    marks: ['client-retry'],
    expected: 'linearizable',
    without: { what: 'the leader alone acknowledges (acks=1)', profile: 'acks-1', witnesses: ['nonlinearizable'] },
  },
]
