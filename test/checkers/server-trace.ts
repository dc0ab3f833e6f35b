/**
 * Passes events of brokers 1 to 3 and controllers 101 to 103 to the white-box monitors, and builds the events of their
 * processes and of the metadata quorum. Each call makes one event and takes one unit of time.
 */
import { compose } from '../../checkers/compose.ts'
import type { OverallResult, ObservedEvent } from '../../checkers/contract.ts'
import { guaranteesFor, type GuaranteeConfig } from '../../checkers/guarantees.ts'
import { Invariants } from '../../checkers/invariants/invariants.ts'
import { BatchColumns } from '../../src/simulator/api/batch-columns.ts'
import type { Observation, ObservationOf, RaftRole } from '../../src/simulator/api/observation.ts'
import { parse } from './batch-text.ts'
import { STRICT } from './history-fixture.ts'

export interface Surroundings {
  readonly config?: Partial<GuaranteeConfig>
  /** Settings of the topic that differ from `config`. */
  readonly topicConfig?: Partial<GuaranteeConfig>
  /** Unclean leader election is enabled for the topic. */
  readonly unclean?: boolean
  readonly producersExpire?: boolean
  /** Names of monitors; absent: all. */
  readonly monitors?: readonly string[]
}

export function hostOf(id: number): string {
  return id > 100 ? `controller-${id}` : `broker-${id}`
}

export class ServerTrace {
  readonly invariants: Invariants
  time = 0
  /** By time: what was observed. */
  readonly seen = new Map<number, ObservedEvent>()
  private readonly incarnations = new Map<number, number>()

  constructor({ config, topicConfig, unclean = false, producersExpire = false, monitors }: Surroundings = {}) {
    const servers = [1, 2, 3, 101, 102, 103].map(nodeId => ({ nodeId, host: hostOf(nodeId) }))
    this.invariants = new Invariants(
      {
        guarantees: guaranteesFor({ ...STRICT, ...config }),
        ...(topicConfig === undefined
          ? {}
          : { guaranteesOf: () => guaranteesFor({ ...STRICT, ...config, ...topicConfig }) }),
        uncleanElections: () => unclean,
        servers,
        producersExpire,
      },
      monitors,
    )
  }

  see(id: number, event: Observation): this {
    this.time++
    this.seen.set(this.time, { kind: event.kind, host: hostOf(id) })
    this.invariants.observe(event, hostOf(id), this.incarnations.get(id) ?? 0, this.time)
    return this
  }

  check(): OverallResult {
    return compose(this.invariants.results())
  }

  // ---- processes ----
  crash(id: number): this {
    return this.see(id, { kind: 'process-stopped', how: 'machine-crash', reason: '' })
  }

  start(id: number, wiped = false): this {
    this.incarnations.set(id, (this.incarnations.get(id) ?? 0) + 1)
    return this.see(id, { kind: 'process-started', wiped })
  }

  role(id: number, role: RaftRole, epoch: number, votedFor = -1, isVoter = true): this {
    return this.see(id, { kind: 'raft-role', role, epoch, leaderId: role === 'leader' ? id : -1, votedFor, isVoter })
  }

  raftAppend(id: number, batches: string, epoch = 1): this {
    for (const batch of parse(batches)) this.see(id, { kind: 'raft-append', ...batch, epoch, asLeader: false })
    return this
  }

  raftTruncate(id: number, endOffset: number): this {
    return this.see(id, { kind: 'raft-truncate', endOffset, previousEnd: 0, highWatermark: 0 })
  }

  raftWatermark(id: number, offset: number, o: Partial<ObservationOf<'raft-high-watermark'>> = {}): this {
    return this.see(id, { kind: 'raft-high-watermark', offset, epoch: 1, asLeader: true, ...o })
  }

  raftRecovered(id: number, batches: string, epoch = 1): this {
    const found = parse(batches).map(batch => ({ ...batch, leaderEpoch: epoch }))
    return this.see(id, {
      kind: 'raft-recovered',
      endOffset: (found.at(-1)?.lastOffset ?? -1) + 1,
      batches: BatchColumns.of(found),
    })
  }
}
