/**
 * After FoundationDB's swizzle: servers are cut off one after another, and come back one after another in another
 * order.
 */
import fc from 'fast-check'
import * as z from 'zod/mini'
import { count } from '../../base/schema.ts'
import { mixString } from '../../base/random.ts'
import { micros, pick } from '../draw-fields.ts'
import { duration, listed } from '../../base/text/words.ts'
import { defineFault, HARMLESS } from './define-fault.ts'
import { refuse, type InjectionContext } from './injection.ts'

/** Without `inTurn`, as in earlier plans, the servers come back in one or two groups. */
const fields = {
  hosts: count,
  pick: count,
  spacingUs: count,
  durationUs: count,
  inTurn: z.optional(z.boolean()),
}

export const swizzle = defineFault('swizzle', fields, {
  family: 'partition',
  needs: ['network'],
  summary: 'servers are cut off one after another and come back one after another, in another order',
  describe: ({ hosts, spacingUs, inTurn }, { affected = `${hosts} servers` }) =>
    inTurn === true
      ? `${affected} are cut off and reconnected one after another, ${duration(spacingUs)} apart`
      : `${affected} are cut off one after another, ${duration(spacingUs)} apart, and reconnected in one or two groups`,

  schedule: 'general',
  weight: 1,
  draw: sources => ({
    hosts: fc.integer({ min: 2, max: 5 }),
    pick,
    spacingUs: micros(5, 400),
    durationUs: sources.outageUs(),
    inTurn: fc.constant(true),
  }),

  inject(context, action) {
    const { world } = context
    // A hash of each host with `pick` decides which hosts are cut off, and in which order.
    const order = (host: string): number => mixString(action.pick, host) >>> 0
    const hosts = [...world.hosts].sort((a, b) => order(a) - order(b)).slice(0, action.hosts)
    if (hosts.length === 0) refuse('no such target now')
    const count = hosts.length
    const healers: (() => void)[] = []
    let isOver = false
    hosts.forEach((host, index) => {
      const cut = (): void => {
        if (isOver) return
        const reconnect = isolate(context, host)
        healers.push(reconnect)
        world.schedule(cutOffFor(action, index, count) * action.spacingUs, reconnect)
      }
      if (index === 0) cut()
      else world.schedule(index * action.spacingUs, cut)
    })
    return {
      hosts,
      name: listed(hosts),
      heal: () => {
        isOver = true
        for (const heal of healers) heal()
      },
    }
  },
  cost: () => HARMLESS,
})

/** How long the `index`-th server to go stays cut off, as a multiple of the spacing. */
function cutOffFor({ pick: chosen, inTurn }: { pick: number; inTurn?: boolean }, index: number, count: number): number {
  // Two servers come back in another order only if the last to go is the first to return.
  const shift = inTurn === true && count === 2 ? 0 : chosen
  const place = count - 1 - ((index + shift) % count)
  return inTurn === true ? count + place - index : count + place
}

/** Cuts a host off from all others. Returns a function that reconnects it; further calls do nothing. */
function isolate(context: InjectionContext<'network'>, host: string): () => void {
  const { network } = context.world
  const others = context.othersThan(host)
  for (const other of others) {
    network.block(host, other)
    network.block(other, host)
  }
  let isCut = true
  return () => {
    if (!isCut) return
    isCut = false
    for (const other of others) {
      network.unblock(host, other)
      network.unblock(other, host)
    }
  }
}
