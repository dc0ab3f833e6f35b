/** Declares what a reference run, `trial init` or `trial doctor` can ask of the run of a service beyond its plan. */
import type { ControlRuns } from '../../../workloads/contract.ts'
import type { RunSettings } from '../../../workloads/run-state.ts'
import type { SerialInput } from '../verdict/baseline/reference-runs.ts'
import type { RecoveryInput } from '../hosting/workload/recovery-steps.ts'
import type { ReadTopic } from '../record/traffic-record.ts'
import type { RunCoverage } from '../hosting/coverage/run-coverage.ts'
import type { ServiceWatch } from '../hosting/watch.ts'
import type { RequestedTopics } from '../hosting/traffic/requested-topics.ts'
import type { ServiceProbe } from '../hosting/probe.ts'
import type { ServiceRecord } from '../record/service-record.ts'

export interface ServiceSettings extends RunSettings {
  /** One machine sends the steps, one at a time. */
  readonly serialInput?: SerialInput
  /** New steps follow the faults, to check the recovery. */
  readonly recoveryInput?: RecoveryInput
  /** The services get `LONG_QUIET_US` for work that comes late, and the run waits for all their timers. */
  readonly waitsLong?: boolean
  /** These programs must not leave these topics. */
  readonly mustFollow?: readonly ReadTopic[]
  /** The generated operations begin only when the service has had time to finish all its other input. */
  readonly defersOperations?: boolean
  /** The run fills in these three. */
  readonly coverage?: RunCoverage
  readonly watch?: ServiceWatch
  readonly requestedTopics?: RequestedTopics
  /** `trial init` calls the handlers of the service with it. */
  readonly probe?: ServiceProbe
}

/** Makes further runs, and returns their records. */
export type ServiceRuns = ControlRuns<ServiceRecord, ServiceSettings>
