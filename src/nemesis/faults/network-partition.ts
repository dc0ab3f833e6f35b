/**
 * Groups of hosts that do not reach each other. Messages between them wait until the network partition ends, or are
 * lost if their connection is closed before.
 */
import fc from 'fast-check'
import * as z from 'zod/mini'
import { count, text } from '../../base/schema.ts'
import {
  between,
  COMMON_SHAPES,
  type Cut,
  cutOf,
  describeBlocked,
  describeGroup,
  type Direction,
  DIRECTIONS,
  PARTITION_SHAPES,
} from '../partition-shapes.ts'
import { targetSchema } from '../target.ts'
import { listed } from '../../base/text/words.ts'
import { defineFault, HARMLESS } from './define-fault.ts'
import { refuse, type InjectionContext } from './injection.ts'

const sidesSchema = z.object({ group: z.readonly(z.array(text)), from: z.optional(z.readonly(z.array(text))) })
type Sides = z.infer<typeof sidesSchema>

const fields = {
  shape: z.literal(PARTITION_SHAPES),
  direction: z.literal(DIRECTIONS),
  target: targetSchema,
  /** In place of the shape: the hosts that are cut off, and those that they cannot reach (absent: all others). */
  sides: z.optional(sidesSchema),
  durationUs: count,
}

export const networkPartition = defineFault('partition', fields, {
  family: 'partition',
  needs: ['network'],
  summary: "hosts are cut into groups, in any of Jepsen's shapes, both ways or one way; messages are held or lost",
  describe: ({ shape, direction, sides }, { affected, target, lasting }) =>
    `network partition around ${affected ?? describeGroup(shape, target)} ${lasting}` +
    (sides?.from
      ? ` (only messages to and from ${listed(sides.from)} are blocked)`
      : sides !== undefined && direction === 'both'
        ? ''
        : describeBlocked(shape, direction)),

  schedule: 'general',
  weight: 4,
  draw: sources => ({
    shape: fc.constantFrom(...COMMON_SHAPES, 'one', 'one'),
    direction: fc.constantFrom('both', 'both', 'out', 'in'),
    target: sources.server(),
    durationUs: sources.outageUs(),
  }),

  inject(context, { shape, direction, target, sides }) {
    const { world, view } = context
    const host = context.hostOf(target)
    const pick = 'pick' in target ? target.pick : 0
    const { brokers, controllers } = view
    const roles = {
      brokers,
      controllers,
      ensemble: view.ensemble.hosts,
      clients: world.clients,
      leaders: leadersOf(context),
      rackOf: (server: string) => world.rackOf(server),
    }
    const { group, pairs } =
      sides === undefined
        ? cutOf(shape, direction, { target: host, pick }, roles)
        : cutBetween(sides, direction, context)
    if (pairs.length === 0) refuse('nothing to cut')
    for (const [from, to] of pairs) world.network.block(from, to)
    return {
      hosts: [host],
      ...(group.some(other => other !== host) && { involved: group }),
      name: listed(group),
      heal: () => pairs.forEach(([from, to]) => world.network.unblock(from, to)),
    }
  },
  cost: () => HARMLESS,
})

function cutBetween(sides: Sides, direction: Direction, { world }: InjectionContext<never>): Cut {
  const all = [...world.hosts, ...world.clients]
  const { group: named, from = all } = sides
  const group = all.filter(host => named.includes(host))
  const others = all.filter(host => from.includes(host) && !group.includes(host))
  return { group, pairs: between(group, others, direction) }
}

function leadersOf({ view }: InjectionContext<never>): readonly string[] {
  const leaders = view.partitions().map(({ topic, partition }) => view.leaderOf(topic, partition))
  return [...new Set(leaders.filter(leader => leader !== undefined))].sort()
}
