/**
 * Corrupts a file of a ZooKeeper server. A running server rarely reads its files, so it is also made to crash and
 * restart before its disk is replaced.
 */
import type { Random } from 'fast-check'
import { US_PER_MS } from '../../../base/time.ts'
import type { FaultAction } from '../../../nemesis/fault.ts'
import { pick } from '../../../nemesis/draw-fields.ts'
import { drawOne } from '../../seed-random.ts'
import type { ScenarioBounds, ScenarioParts } from '../scenario.ts'
import { ZooKeeperChain } from './zookeeper-chain.ts'

/** The percentage of eligible plans that get this scenario. */
const PERCENT = 12

export function drawDamagedServer(bounds: ScenarioBounds, random: Random): ScenarioParts {
  const { chaosUs, earlier, families, others, basis } = bounds
  const chain = new ZooKeeperChain(bounds, random, (0.6 * chaosUs) / US_PER_MS)
  const [target, ...peers] = chain.ensemble()
  const isTaken = earlier.get('zookeeper-alone')?.faults !== undefined || others.some(({ permanent }) => permanent)
  const isAllowed = families.includes('disk') && families.includes('crash')
  if (isTaken || !isAllowed || peers.length === 0 || !chain.isDrawn(PERCENT)) return {}
  const fields = { target: target!, pick: drawOne(pick, random), durationUs: chain.sessions(0.5, 2) }
  const noticed: FaultAction[] = [
    { kind: 'bit-flip', covered: true, ...fields },
    { kind: 'bad-sector', ...fields },
  ]
  const unnoticed: FaultAction[] = [
    { kind: 'bit-flip', covered: false, ...fields },
    { kind: 'misdirected-write', ...fields },
  ]
  chain.add(chain.start, chain.oneOf(basis.options.beyondBudget ? [...noticed, ...unnoticed] : noticed))
  chain.crash(chain.later(chain.sessions(0, 0.3)), target!, chain.duration(5, 100), true)
  // Another server crashes too, so that the damaged one restarts into an election in which its vote counts.
  if (chain.isDrawn(50)) chain.crash(chain.atOnce(), chain.oneOf(peers), chain.sessions(0.05, 0.6), true)
  return { faults: chain.faults, wordsOfFaults: ['a ZooKeeper server with a damaged disk'] }
}
