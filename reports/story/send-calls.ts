/**
 * Describes a call of `send` after which its process begins another write before the request leaves. The steps of the
 * two requests alone would show them in another order than the code has.
 */
import { effectsOf, isWrite } from '../chain/effects.ts'
import { listed } from '../../src/base/text/words.ts'
import type { Action, UserRun } from './action.ts'
import { topicOf } from './cluster/leader-appends.ts'
import { processOf } from './observed-events.ts'
import { groupBy } from '../../src/base/group-by.ts'
import { untimedStep } from './story.ts'

export function sendCallActions(run: UserRun): Action[] {
  const { trace, nameOf } = run
  const writes = groupBy(effectsOf(run).filter(isWrite), processOf)
  const actions: Action[] = []
  for (let row = 0; row < trace.length; row++) {
    const traced = trace.at(row)
    if (traced.type !== 'observation' || traced.event.kind !== 'client-send-called') continue
    const { node: host, incarnation, time } = traced
    const { topics } = traced.event
    const later = writes.get(`${host} ${incarnation}`)?.filter(({ event }) => event.row > row) ?? []
    const own = later.find(({ send }) => send !== undefined && topics.includes(topicOf({ partition: send.target })))
    const [next] = later
    if (own === undefined || next!.kind === 'send') continue
    const text = `${nameOf(host)} calls \`send\` for ${listed(topics)}, whose request leaves only later.`
    const step = { ...untimedStep({ code: 'client-call' }, text), host, time }
    actions.push({ step, at: next!.index - 0.5, events: [own.index] })
  }
  return actions
}
