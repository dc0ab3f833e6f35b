/** Chooses the operations to draw for a finding: those that it names, and those concurrent with the last of them. */
import type { Finding } from '../../checkers/contract.ts'
import { evidenceOf } from '../../checkers/evidence/evidence.ts'
import type { PageOperation } from '../page/page-data.ts'
import { partsIn } from '../page/page-operations.ts'

/** Limit of operations in a picture. */
const MAX_DRAWN = 24
/** If fewer operations than this are chosen, the picture also has some that ended shortly before them. */
const FEW = 8

/**
 * Returns the operations in invocation order, each with its role in the finding, or none if the finding names none.
 * `isKeyed` means that the history has several keys, so that concurrent operations are not added for context.
 */
export function drawnOperations(
  operations: readonly PageOperation[],
  finding: Finding,
  isKeyed = (evidenceOf(finding).key ?? null) !== null,
): readonly PageOperation[] {
  const { evidence, impossible, order } = partsIn([finding])
  const isNamed = ({ index, to }: PageOperation): boolean => evidence.has(index) || (to !== null && evidence.has(to))
  const all = operations.map((one): PageOperation => {
    const part = impossible.has(one.index) ? 'impossible' : isNamed(one) ? 'evidence' : 'none'
    return { ...one, part, order: order.get(one.index) ?? null }
  })
  const last =
    all.find(({ part }) => part === 'impossible') ??
    all
      .filter(({ part }) => part === 'evidence')
      .sort((a, b) => endOf(a) - endOf(b))
      .at(-1)
  if (last === undefined) return []
  // An operation of unknown outcome may take effect at any later time. This matters only if the finding says that no
  // order explains all operations (`impossible`): otherwise the operation ends when it returned.
  const end = (one: PageOperation): number => (last.part === 'impossible' ? endOf(one) : (one.to ?? Infinity))
  const isBeside = (one: PageOperation): boolean =>
    !isKeyed && one.outcome !== 'fail' && one.from < end(last) && end(one) > last.from
  const isChosen = (one: PageOperation): boolean => one.part !== 'none' || one.order !== null || isBeside(one)
  const distance = (one: PageOperation): number =>
    one.part === 'none' ? Math.max(0, last.from - (one.to ?? one.from)) : -1
  const nearest = (some: readonly PageOperation[]): PageOperation[] =>
    [...some].sort((a, b) => distance(a) - distance(b) || b.from - a.from)
  const chosen = nearest(all.filter(isChosen)).slice(0, MAX_DRAWN)
  const missing = isKeyed ? 0 : Math.max(0, FEW - chosen.length)
  const before = nearest(all.filter(one => !isChosen(one) && one.from < last.from && one.outcome !== 'fail'))
  return [...chosen, ...before.slice(0, missing)].sort((a, b) => a.from - b.from)
}

/** An operation of unknown outcome may take effect at any later time. */
export const endOf = ({ to, outcome }: PageOperation): number => (to === null || outcome === 'info' ? Infinity : to)
