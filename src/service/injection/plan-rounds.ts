/** Which faults a pass injects at which moments, and in which order. */
import { below, draw32 } from '../../base/random.ts'
import { rootOf } from '../../plan/seed-random.ts'
import type { KnownMoment } from './habits.ts'
import type { AimedFault, Round, RoundFault } from './round.ts'

const isBefore = ({ name }: KnownMoment): boolean => name.startsWith('before')
const isOfBroker = ({ name, kind }: KnownMoment): boolean => kind === 'commit' || /^\w+ Produce /.test(name)

/**
 * A process that stops after a response has done what one has that stops before its next request, so it is stopped
 * only there. A lost response is another matter: the connection is cut at every moment.
 */
const MOMENTS: Readonly<Record<RoundFault, (moments: readonly KnownMoment[]) => readonly KnownMoment[]>> = {
  // From the end of a record's way backwards: there one half of the work is done, and the other is not.
  kill: all => all.filter((one, at) => isBefore(one) || at === 0).reverse(),
  cut: all => all,
  pause: all => all.filter(isBefore),
  deploy: all => all.filter(one => isBefore(one) && one.kind !== 'commit'),
  // Acknowledged writes first, while each broker still leads its own partitions.
  crash: all => [
    ...all.filter(one => isOfBroker(one) && !isBefore(one)),
    ...all.filter(one => isOfBroker(one) && isBefore(one) && one.kind === 'write'),
  ],
}

/** Every fault that is asked for, at each of its moments. */
export function singleRounds(moments: readonly KnownMoment[], faults: readonly RoundFault[]): readonly Round[] {
  const ordered = (Object.keys(MOMENTS) as RoundFault[]).filter(fault => faults.includes(fault))
  return ordered.flatMap(fault => MOMENTS[fault](moments).map(({ name }) => [{ fault, moment: name }]))
}

/** The first fault comes before the work on the record is done, so that the second finds it at work again. */
export function drawPair(singles: readonly Round[], seed: string, index: number): Round {
  const { rootKey } = rootOf(seed)
  const all = singles.flat()
  const pick = (among: readonly AimedFault[], purpose: string): AimedFault =>
    among[below(draw32(rootKey, purpose, index), among.length)]!
  const interrupting = all.filter(
    ({ fault, moment }) => (fault === 'kill' || fault === 'pause') && moment.startsWith('before'),
  )
  return [pick(interrupting.length > 0 ? interrupting : all, 'first'), pick(all, 'second')]
}
