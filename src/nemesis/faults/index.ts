/**
 * Every kind of fault. Seeds depend on the order within a family, so a new kind goes to the end of its family. See
 * `schedule` in define-fault.ts for what else a new kind changes.
 *
 * A new kind is a file with `defineFault`, and a line here. Its `needs` names the capabilities that a backend must
 * have: the fault gets only these ports, and plans for other backends omit it. The schedule 'general' changes what
 * every seed generates, and 'apart' needs a scenario in src/plan/scenarios. If the fault harms no file, list it in
 * checkers/invariants/rules/faults.ts, or monitors assume the worst. In test/nemesis, add it to describe-fault.test.ts,
 * and to define-fault.test.ts unless it is `HARMLESS`; small-world.ts helps to test its effect. `--reporter json`
 * counts it in `marks`, as `fault KIND`.
 */
import { alterClientQuota } from './alter-client-quota.ts'
import { alterConfig } from './alter-config.ts'
import { badRequests } from './bad-requests.ts'
import { clockDrift, clockStep, clockStrobe } from './clocks.ts'
import { clog } from './clog.ts'
import { breakConnections, halfOpen } from './connections.ts'
import { crash } from './crash.ts'
import { badSector, bitFlip, misdirectedWrite } from './damaged-disk.ts'
import { deploy, scaleDown, scaleUp } from './deploys.ts'
import { brokerError, httpError, sqlError, storeError } from './dependency-errors.ts'
import { serviceDowntime } from './downtime.ts'
import { diskFull, diskSlow, fsyncError } from './failing-disk.ts'
import { holdMessage } from './hold-message.ts'
import { indexWriteError } from './index-write-error.ts'
import { logDirError, logDirFull, replaceLogDir } from './log-directories.ts'
import { moveLeader } from './move-leader.ts'
import { moveReplica } from './move-replica.ts'
import { networkPartition } from './network-partition.ts'
import { outage } from './outage.ts'
import { pause } from './pause.ts'
import { replaceDisk } from './replace-disk.ts'
import { restart } from './restart.ts'
import { rollingRestart } from './rolling-restart.ts'
import { delayMessage, dropMessage } from './service-messages.ts'
import { slow } from './slow.ts'
import { stall } from './stall.ts'
import { stallReplication } from './stall-replication.ts'
import { swizzle } from './swizzle.ts'
import { removeVoter, replaceVoter } from './voters.ts'

export const FAULTS = [
  networkPartition,
  clog,
  swizzle,
  stallReplication,
  slow,
  breakConnections,
  halfOpen,
  holdMessage,
  delayMessage,
  dropMessage,
  crash,
  pause,
  restart,
  outage,
  stall,
  replaceDisk,
  diskFull,
  fsyncError,
  diskSlow,
  bitFlip,
  misdirectedWrite,
  badSector,
  logDirError,
  logDirFull,
  replaceLogDir,
  indexWriteError,
  clockStep,
  clockDrift,
  clockStrobe,
  removeVoter,
  replaceVoter,
  rollingRestart,
  alterConfig,
  alterClientQuota,
  moveReplica,
  moveLeader,
  badRequests,
  deploy,
  scaleUp,
  scaleDown,
  serviceDowntime,
  sqlError,
  httpError,
  brokerError,
  storeError,
] as const
