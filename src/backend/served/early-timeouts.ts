/**
 * Expires the group sessions and transactions of a dead or paused client at once. The member ids and transactional ids
 * of each process are read from its traffic. This is part of the simulation, so a replay does the same.
 */
import { US_PER_MS, US_PER_SECOND } from '../../base/time.ts'
import type { Env } from '../../simulator/api/env.ts'
import type { Subscriber } from '../../kafka/wire/tap/tap.ts'
import type { World } from '../simulated/world.ts'

/** The expiration is repeated: a pending JoinGroup counts as a heartbeat, and a new coordinator resets all timers. */
const REPEAT_US = 25 * US_PER_MS
/** Longer than the default session, after which the timers have fired by themselves. */
const MAX_REPEAT_US = 60 * US_PER_SECOND

interface ClientIds {
  readonly members: Map<string, string>
  readonly transactionalIds: Set<string>
}

interface Membership {
  readonly request: { readonly groupId: string; readonly memberId: string }
  readonly onResponse: (listener: (response: { readonly memberId: string | null }) => void) => void
}

type Servers = Pick<World, 'simulation'> & { timeOut(client: ClientIds): void }

/** The ids are kept per process, not per machine, because a restarted process has new member ids. */
export type IdsOfProcesses = Map<Env, ClientIds>

/** Returns a subscriber that collects the ids of a process from all its broker connections. */
export function followClientIds(all: IdsOfProcesses, process: Env): Subscriber {
  const own: ClientIds = { members: new Map(), transactionalIds: new Set() }
  all.set(process, own)
  const note = ({ request, onResponse }: Membership): void => {
    const join = ({ memberId }: { readonly memberId: string | null }): void => {
      if (memberId) own.members.set(memberId, request.groupId)
    }
    join(request)
    onResponse(join)
  }
  return {
    joinGroup: note,
    consumerGroupHeartbeat: note,
    shareGroupHeartbeat: note,
    initProducerId({ request: { transactionalId } }) {
      if (transactionalId === null) return
      // The transactions of a successor with the same id must not time out.
      for (const other of all.values()) other.transactionalIds.delete(transactionalId)
      own.transactionalIds.add(transactionalId)
    },
  }
}

/** Expires the ids of this machine's dead processes, and those of a paused process until it resumes. */
export function timeOutEarly(world: Servers, all: IdsOfProcesses, host: string): void {
  const { simulation } = world

  const until = simulation.now + MAX_REPEAT_US
  for (const [process, ids] of all) {
    if (process.node !== host) continue
    const fire = (): void => {
      if (process.isAlive && process.isPaused !== true) return
      world.timeOut(ids)
      if (simulation.now < until) simulation.schedule(REPEAT_US, fire)
      else if (!process.isAlive) all.delete(process)
    }
    simulation.schedule(0, fire)
  }
}
