/** Reads the committed offsets of a group again and again, as a lag exporter does, for the checker `expiry`. */
import type { Task } from '../../src/base/task.ts'
import type { Admin } from '../../src/kafka/client/admin/admin.ts'
import type { PlanOperation } from '../../src/config/workload.ts'
import type { ClientContext } from '../contract.ts'

export function* watchOffsets(
  { env, recorder, stop }: ClientContext,
  admin: Admin,
  { group, protocol, everyUs }: Extract<PlanOperation, { f: 'watch-offsets' }>,
): Task<void> {
  while (!stop.isSettled) {
    const invoked = recorder.invoke('list-group-offsets', { group, protocol })
    const committed = yield* admin.groups.listOffsets(group)
    if (committed.ok) {
      const offsets = Object.fromEntries([...committed.value].map(([partition, { offset }]) => [partition, offset]))
      invoked.ok({ group, protocol, offsets })
    } else invoked.fail(committed.error)
    yield* env.sleep(everyUs).wait()
  }
}
