/** Default plans make every public call of the reference clients. A bug in a call that none makes cannot be found. */
import { readFileSync } from 'node:fs'
import { expect, it, onTestFinished, vi } from 'vitest'
import { Source } from '../../scripts/mutate/syntax.ts'
import { Admin } from '../../src/kafka/client/admin/admin.ts'
import { Consumer } from '../../src/kafka/client/consumer.ts'
import { GroupAdmin } from '../../src/kafka/client/admin/group-admin.ts'
import { Producer } from '../../src/kafka/client/producer/producer.ts'
import { ShareConsumer } from '../../src/kafka/client/share/share-consumer.ts'
import { TransactionAdmin } from '../../src/kafka/client/admin/transaction-admin.ts'
import { definitionOf } from '../../src/nemesis/fault.ts'
import type { Plan } from '../../src/plan/plan.ts'
import { runPlan } from '../../src/trial/run-plan.ts'
import { findWorkload } from '../../workloads/index.ts'
import { LONG } from '../long.ts'
import { drawn, drawnPlans } from '../plan/fixture.ts'

const CLIENTS = {
  'producer/producer.ts': Producer,
  'consumer.ts': Consumer,
  'share/share-consumer.ts': ShareConsumer,
  'admin/admin.ts': Admin,
  'admin/group-admin.ts': GroupAdmin,
  'admin/transaction-admin.ts': TransactionAdmin,
}

/** The calls that no plan generates, each with the reason. */
const NOT_GENERATED = {
  'Admin.unregisterBroker': 'It is for a broker that never returns, but a trial may need any broker again to recover.',
  'TransactionAdmin.abort': 'It breaks atomicity, unless a marker is lost. A trial then calls it in abort-hanging.ts.',
}

function publicMethodsIn(file: string): string[] {
  const source = new Source(file, readFileSync(new URL(`../../src/kafka/client/${file}`, import.meta.url), 'utf8'))
  return source.nodes.flatMap(node =>
    node.type === 'MethodDefinition' && node.kind === 'method' && node.accessibility !== 'private'
      ? source.textOf(node.key)
      : [],
  )
}

/** Other faults call nothing, and would only make the runs longer. */
const withAdminFaults = (plan: Plan): Plan => ({
  ...plan,
  faults: plan.faults.filter(({ action }) => definitionOf(action.kind).needs.includes('admin')),
})

/** The parts of a plan that decide which calls it makes. */
function featuresOf({ operations, clients, faults, workload }: Plan): string[] {
  const ofOperations = operations.flatMap(operation => {
    if (operation.f === 'inspect') return operation.what
    if (operation.f === 'consume') return operation.from
    // These workloads perform the same operations with other calls than the rest.
    const isOwn = ['run', 'create-partitions'].includes(operation.f) && ['rebalance', 'share-queue'].includes(workload)
    return Object.keys(operation).map(field => `${isOwn ? workload : ''} ${operation.f} ${field}`)
  })
  const modes = clients.flatMap(client => (client.kind === 'share' ? `${client.config.shareAcknowledgementMode}` : []))
  const ofFaults = faults.flatMap(({ when, action }) => ('at' in when ? action.kind : []))
  return [...ofOperations, ...modes, ...ofFaults]
}

/** Chooses few plans that have all features. It then does so again with the rest, because an operation may fail. */
function* mostVariedFirst(plans: readonly Plan[]): Generator<Plan> {
  const left = new Set(plans)
  for (let round = 0; round < 3; round++) {
    const candidates = [...left].map(plan => ({ plan, unseen: new Set(featuresOf(plan)) }))
    for (;;) {
      const { plan, unseen } = candidates.reduce((best, next) => (next.unseen.size > best.unseen.size ? next : best))
      const features = [...unseen]
      if (features.length === 0) break
      left.delete(plan)
      yield plan
      for (const candidate of candidates) for (const feature of features) candidate.unseen.delete(feature)
    }
  }
}

it('default plans make every public call of the reference clients, unless a reason is listed', LONG, () => {
  const spies = Object.entries(CLIENTS).flatMap(([file, client]) =>
    publicMethodsIn(file).map(method => ({
      name: `${client.name}.${method}`,
      spy: vi.spyOn(client.prototype as unknown as Record<string, () => unknown>, method),
    })),
  )
  onTestFinished(() => spies.forEach(({ spy }) => spy.mockRestore()))
  const uncalled = new Set(spies.map(({ name }) => name))
  // These workloads have operations that only a few of their plans generate.
  const more = ['produce-consume', 'offsets', 'share-queue'].flatMap(workload =>
    Array.from({ length: 30 }, (_, index) => drawn(index, { workload })),
  )
  for (const plan of mostVariedFirst([...drawnPlans(130), ...more].map(withAdminFaults))) {
    runPlan(plan, findWorkload(plan.workload)!, { coverage: false, checkers: [] })
    for (const { name, spy } of spies) {
      if (spy.mock.calls.length > 0 && uncalled.delete(name)) spy.mockRestore()
    }
    if ([...uncalled].every(name => name in NOT_GENERATED)) break
  }
  expect([...uncalled]).toEqual(Object.keys(NOT_GENERATED))
})
