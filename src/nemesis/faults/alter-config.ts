/** An administrator changes the configuration of a topic that is in use, and changes it back. */
import fc from 'fast-check'
import { count, nullOr, text } from '../../base/schema.ts'
import { defineFault, HARMLESS } from './define-fault.ts'

/** `former`: the value to go back to; null: the default. */
const fields = { topic: text, name: text, value: text, former: nullOr(text), durationUs: count }

export const alterConfig = defineFault('alter-config', fields, {
  family: 'config',
  needs: ['admin'],
  summary:
    'an administrator changes min.insync.replicas or the retention of a topic that is in use, and changes it back',
  describe: ({ topic, name, value }, { lasting }) => `${name} of ${topic} is set to ${value} ${lasting}`,

  schedule: 'apart',
  weight: 1,
  // Changes of min.insync.replicas and retention need a fitting topic, so `src/plan/scenarios/replication/config.ts`
  // draws them.
  draw: sources => ({
    topic: fc.constant(sources.bounds.topics[0]!.name),
    name: fc.constant('segment.bytes'),
    value: fc.constantFrom('400', '900'),
    former: fc.constant(null),
    durationUs: sources.outageUs(),
  }),

  inject({ world }, { topic, name, value, former }) {
    world.admin.alterConfig(topic, name, value)
    return { hosts: [], heal: () => world.admin.alterConfig(topic, name, former) }
  },
  cost: () => HARMLESS,
})
