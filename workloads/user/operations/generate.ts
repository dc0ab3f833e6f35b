/**
 * Puts generated operations into a plan. It stores them as requests, so they are shrunk and replayed like other input.
 */
import fc, { type Arbitrary } from 'fast-check'
import { shownValue } from '../../../src/base/text/shown-value.ts'
import { map } from '../../../src/base/shrinkable.ts'
import { msToUs } from '../../../src/base/time.ts'
import type { PlanOperation, WorkloadShape, OperationDraft } from '../../../src/config/workload.ts'
import { operationCount } from '../../draft-parts.ts'
import { generatePart } from '../input/record-parts.ts'
import { generateUsable, storedParts } from '../input/store-input.ts'
import { REMOTE_GENERATORS } from '../remote.ts'
import { type GeneratedClients, type Invocation, isInvocation } from './definition.ts'
import { loadData, refuseLostContent, showData, storeData } from '../input/stored-data.ts'

/** About the time that an operation takes without faults. */
const NEAR_US = msToUs(10)

export function drawOperations(
  { operations: range, hosts }: GeneratedClients,
  shape: WorkloadShape,
): Arbitrary<readonly OperationDraft[]> {
  const drawn = fc.record({
    route: fc.constantFrom(...hosts.keys()),
    at: fc.nat(shape.chaosUs),
    // Operations at independent times would hardly ever overlap, so two of three closely follow the previous one.
    gapUs: fc.oneof(fc.constant(undefined), fc.constant(0), fc.nat(NEAR_US)),
  })
  return fc.array(drawn, operationCount(shape, { closeUp: range, full: range })).map(all => {
    let time = all[0]?.at ?? 0
    return all.map(({ route, at, gapUs }) => {
      time = gapUs === undefined ? at : Math.min(shape.chaosUs, time + gapUs)
      return { at: time, client: hosts.get(route)!, f: 'request', route }
    })
  })
}

export function generateOperation({ generator, hosts }: GeneratedClients, name: string, id: number, seed: string) {
  const client = { name, index: [...hosts.keys()].indexOf(name) }
  return map(generatePart(typeof generator === 'function' ? generator(id, client) : generator, seed), value => {
    if (!isInvocation(value)) throw new Error(`\`generator\` gave ${shownValue(value)}, and not just { f, value }`)
    refuseLostContent(value)
    return { value }
  })
}

/** Generates an operation while the trial runs, in the form in which a plan stores it. */
export const storedOperation = (clients: GeneratedClients, name: string, id: number, seed: number): string =>
  REMOTE_GENERATORS.get(clients.generator)?.added(name, id, seed) ??
  generateUsable(`an operation of ${name} for ${clients.owner}`, seed, next =>
    storeData(generateOperation(clients, name, id, `${next}/${id}`).value.value),
  )

/** Its client gets it in the same form as one from a plan. */
export const addedOperation = (...given: Parameters<typeof storedOperation>): Invocation =>
  loadData(storedOperation(...given))

export const describeOperation = (operation: PlanOperation & { readonly route: string }): string =>
  `${operation.route}: ${showData(invocationOf(operation))}`

export const finalLinesOf = (clients: GeneratedClients | undefined): string[] =>
  (clients?.finalOperations ?? []).map(operation => `finally, every client: ${showData(operation)}`)

export const invocationOf = (operation: PlanOperation): Invocation => storedParts(operation).value as Invocation
