/** A whole service is down for a long time. Simulating days of heartbeats would be slow, so all wall clocks jump. */
import fc from 'fast-check'
import { wholeWithin } from '../../base/schema.ts'
import { msToUs } from '../../base/time.ts'
import { count, duration, listed } from '../../base/text/words.ts'
import { defineFault, HARMLESS } from './define-fault.ts'
import { refuse } from './injection.ts'

/** Longer than the default session of any client. The offsets of a group begin to expire when it is empty. */
export const SESSIONS_END_US = msToUs(47_000)
/** Coordinators need this time after the jump to remove what has expired. */
const AFTER_JUMP_US = msToUs(10_000)
const DAY_US = msToUs(86_400_000)

const fields = { skippedMs: wholeWithin(0), durationUs: wholeWithin(0) }

export const serviceDowntime = defineFault('downtime', fields, {
  family: 'deploy',
  needs: ['process', 'clock'],
  summary: 'all instances of a service crash and stay down; only under the condition `downtime`',
  describe: action => {
    const us = msToUs(action.skippedMs) + action.durationUs
    const time = us < DAY_US ? duration(us) : count(Math.round((10 * us) / DAY_US) / 10, 'day')
    return `all instances crash, and restart after ${time}`
  },

  schedule: 'apart',
  weight: 1,
  draw: sources => ({ skippedMs: fc.constant(0), durationUs: sources.outageUs() }),

  inject({ world, revive }, { skippedMs, durationUs }) {
    const instances = world.instances ?? refuse('no instance of a service')
    const all = instances.suspend()
    const hosts = all.filter(host => world.machine(host).isRunning)
    for (const host of hosts) world.process(host).crashProcess()
    if (skippedMs > 0)
      world.schedule(Math.max(0, durationUs - AFTER_JUMP_US), () => {
        for (const host of [...world.hosts, ...world.clients]) world.clock(host).step(skippedMs)
      })
    const heal = (): void => {
      instances.resume()
      for (const host of all) revive(host)
    }
    return { hosts, name: listed(hosts), heal }
  },
  cost: () => HARMLESS,
})
