/** A real process has committed a record while an experiment held its write, as an automatic commit does. */
import { causeOf } from '../../checkers/catalogue/mistakes.ts'
import { HELD_WRITE } from '../../src/env/observations/service.ts'
import type { Delivery } from './lost-work.ts'
import { faultsDuring, type FoundCause, recordFields, type Scene } from './scene.ts'

export function passedHeldWrite({ told, read, commit, end }: Delivery, scene: Scene): FoundCause | undefined {
  const { host } = read.event
  const isHeld = faultsDuring(commit.event.time, end?.event.time ?? 0, scene.timeline).some(
    ({ kind, from, involved = [] }) => kind === HELD_WRITE && from >= commit.event.time && involved.includes(host),
  )
  if (!isHeld) return undefined
  const text =
    `${scene.nameOf(host)} committed offset ${commit.offset} of ${told.record.partition} while a write was still on ` +
    `its way, before ${told.name} had its result. Then it ${end!.text}.`
  return { cause: causeOf('write-not-awaited', text, { ...recordFields(told), committed: commit.offset }) }
}
