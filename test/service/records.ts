/** Makes the state and the record of a service's run, for tests that need no simulation. */
import { guaranteesFor } from '../../checkers/guarantees.ts'
import { STRICT } from '../checkers/history-fixture.ts'
import { ServiceState } from '../../src/service/hosting/service-state.ts'
import type { RunRecord } from '../../workloads/run-record.ts'
import type { ServiceRecord } from '../../src/service/record/service-record.ts'
import { recordService } from '../../src/service/hosting/record-service.ts'
import type { TrafficRecord } from '../../src/service/record/traffic-record.ts'

export const newServiceState = (): ServiceState => new ServiceState({}, {})

/** Returns the record of a drained run without faults that has left this state. */
export function serviceRecordOf(
  runState: ServiceState,
  more: Partial<RunRecord> = {},
  installed: TrafficRecord['installed'] = new Map(),
): ServiceRecord {
  const ended: RunRecord = {
    history: [],
    facts: { conditions: {} },
    isDrained: true,
    cluster: { guarantees: guaranteesFor(STRICT), drained: true, logStart: {} },
    clocks: [],
    exceededLimit: undefined,
    recoverablePlan: undefined,
    ...more,
  }
  return recordService(ended, runState, { hide: text => text, installed })
}
