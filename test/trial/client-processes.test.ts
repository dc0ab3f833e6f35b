/** Which clients start again after they have ended by themselves. */
import { expect, it } from 'vitest'
import { Future } from '../../src/base/task.ts'
import type { HistoryRecorder } from '../../src/history/history-recorder.ts'
import type { Plan } from '../../src/plan/plan.ts'
import { ClientProcesses } from '../../src/trial/client-processes.ts'
import type { World } from '../../src/backend/simulated/world.ts'
import type { Workload } from '../../workloads/contract.ts'
import { RunState } from '../../workloads/run-state.ts'

it('starts a database again that ended by itself, although it had no operations left', () => {
  const started: string[] = []
  const clients = ['postgres', 'client-1'].map(host => ({ host }))
  const plan = { cluster: {}, clients, operations: [], topics: [], timing: {} } as unknown as Plan
  const workload = {
    kind: 'service',
    database: 'postgres',
    stores: [],
    restartsAfter: () => true,
    *client() {},
  } as unknown as Workload
  const history = { abandon() {}, client() {} } as unknown as HistoryRecorder
  const processes = new ClientProcesses(plan, workload, history, new Future<void>(), {
    facts: { conditions: {} },
    runState: new RunState({}),
    logEnds: () => [],
  })
  processes.startAll({
    simulation: { now: 0, crashes: [] },
    machine: () => ({ isRunning: false }),
    schedule: (_us: number, then: () => void) => then(),
    runClient(host: string, run: (env: object) => Iterable<unknown>) {
      started.push(host)
      for (const _ of run({}));
    },
  } as unknown as World)
  for (const { host } of clients)
    processes.observe({ kind: 'process-stopped', how: 'halt', reason: 'InvariantError: x' }, host, 1)
  expect(started).toEqual(['postgres', 'client-1', 'postgres'])
})
