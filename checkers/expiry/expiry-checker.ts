/**
 * `expiry`: state that may expire stays until its time has passed, and as long as it is in use. Clients read this state
 * itself, so the checker needs no duplicate or repeated work that would follow from its loss.
 */
import type { Checker } from '../contract.ts'
import { FindingCollector } from '../finding-collector.ts'
import { DESCRIBE_PRODUCERS, findForgottenProducers } from './forgotten-producers.ts'
import { findVanishedOffsets, isAboutGroup, LIST_GROUP_OFFSETS } from './vanished-offsets.ts'

export const expiryChecker: Checker = {
  name: 'expiry',
  describes: 'producer ids and committed offsets do not expire early, or while they are in use',
  concerns: operation => operation.f === DESCRIBE_PRODUCERS || isAboutGroup(operation),
  canCheck: ({ f }) => f === DESCRIBE_PRODUCERS || f === LIST_GROUP_OFFSETS,
  check(history, context) {
    const found = new FindingCollector('expiry', context.guarantees)
    findForgottenProducers(history, context, found)
    if (history.some(({ f }) => f === LIST_GROUP_OFFSETS)) findVanishedOffsets(history, context, found)
    return found.result()
  },
}
