/** A served cluster with clients in the test: they send bytes, as real ones do, while virtual time passes. */
import { DEFAULT_SERVER_CONFIG, type ServerConfig } from '../../../src/config/cluster.ts'
import type { DefectId } from '../../../src/catalogue/defects.ts'
import { NEWEST_REVISION } from '../../../src/config/revision.ts'
import type { FaultAction } from '../../../src/nemesis/fault.ts'
import { PLAN_FORMAT, type Plan } from '../../../src/plan/plan.ts'
import type { SessionInput } from '../../../src/plan/served-session.ts'
import type { Draft } from '../../../src/kafka/protocol/codec.ts'
import { decodeResponse, encodeFrame } from '../../../src/kafka/protocol/frame-bytes.ts'
import type { OutsideClients } from '../../../src/backend/served/outside-clients.ts'
import { outsideClientsOf } from '../../../src/backend/served/served-backend.ts'
import { runPlan, runServed } from '../../../src/trial/run-plan.ts'
import type { RunningTrial } from '../../../src/trial/running-trial.ts'
import type { TrialResult } from '../../../src/trial/trial-result.ts'
import { served } from '../../../workloads/served.ts'

const STEP_US = 1_000
const PATIENCE_US = 30_000_000

export interface SessionSetup {
  readonly server?: Partial<ServerConfig>
  readonly defects?: readonly DefectId[]
  readonly topics?: Plan['topics']
}

export function sessionPlan({ server, defects = [], topics = [] }: SessionSetup = {}): Plan {
  return {
    format: PLAN_FORMAT,
    workload: served.name,
    seed: 'served',
    rootKey: 1,
    cluster: {
      clusterId: 'kafkaTrialClusterAAAAA',
      revision: NEWEST_REVISION,
      servers: [
        ...[1, 2, 3].map(id => ({ nodeId: id, host: `broker-${id}`, roles: ['broker' as const], rack: null })),
        ...[101, 102, 103].map(id => ({
          nodeId: id,
          host: `controller-${id}`,
          roles: ['controller' as const],
          rack: null,
        })),
      ],
      server: { ...DEFAULT_SERVER_CONFIG, minInsyncReplicas: 2, groupInitialRebalanceDelayMs: 0, ...server },
    },
    topics,
    clients: [],
    operations: [],
    faults: [],
    latency: { kind: 'constant', minUs: 100, maxUs: 100 },
    fsync: { kind: 'constant', minUs: 100, maxUs: 100 },
    interleaving: { kind: 'off', probability: 0, depth: 0 },
    choices: { mode: 'explicit', fired: [] },
    timing: { chaosUs: 0, settleUs: 120_000_000 },
    defects: [...defects],
    fixes: [],
    wire: 'objects',
    beyondBudget: true,
    swarm: [],
    served: { epochMs: 1_790_000_000_000, inputs: [] },
  }
}

type Rest<T> = T extends readonly [unknown, ...infer R] ? R : never

export class Session {
  readonly trial: RunningTrial
  readonly inputs: SessionInput[] = []
  private readonly start: number
  private connections = 0

  constructor(trial: RunningTrial) {
    this.trial = trial
    this.start = trial.simulation.now
  }

  get length(): number {
    return this.trial.simulation.now - this.start
  }

  connect(broker: string, clientId = 'app'): WireClient {
    return new WireClient(this, ++this.connections, broker, clientId)
  }

  /** A connection to the leader of a partition. */
  toLeader(topic: string, partition = 0, clientId = 'app'): WireClient {
    this.until(() => this.trial.view.leaderOf(topic, partition) !== undefined)
    return this.connect(this.trial.view.leaderOf(topic, partition)!, clientId)
  }

  inject(action: FaultAction): void {
    this.input(['fault', action])
  }

  heal(): void {
    this.input(['heal'])
  }

  pass(us: number): void {
    this.trial.simulation.run(this.trial.simulation.now + us)
  }

  until(condition: () => boolean): void {
    const end = this.trial.simulation.now + PATIENCE_US
    while (!condition()) {
      if (this.trial.simulation.now > end) throw new Error('it did not happen in time')
      this.pass(STEP_US)
    }
  }

  input(input: Rest<SessionInput>, socket?: Parameters<OutsideClients['apply']>[1]): void {
    const dated = [this.length, ...input] as unknown as SessionInput
    this.inputs.push(dated)
    outsideClientsOf(this.trial).apply(dated, socket)
  }
}

/** One connection. */
export class WireClient {
  private readonly session: Session
  private readonly connection: number
  private readonly clientId: string
  private readonly waiting = new Map<number, readonly [apiKey: number, apiVersion: number]>()
  private readonly answers = new Map<number, object>()
  private correlationId = 0
  isClosed = false

  constructor(session: Session, connection: number, broker: string, clientId: string) {
    this.session = session
    this.connection = connection
    this.clientId = clientId
    session.input(['open', connection, broker], {
      write: bytes => {
        const id = new DataView(bytes.buffer, bytes.byteOffset).getInt32(4)
        this.answers.set(id, decodeResponse(bytes, ...this.waiting.get(id)!).body)
      },
      end: () => void (this.isClosed = true),
    })
  }

  /** Sends a request and returns the number of its response. */
  send(apiKey: number, apiVersion: number, body: object): number {
    const correlationId = ++this.correlationId
    this.waiting.set(correlationId, [apiKey, apiVersion])
    const frame = { apiKey, apiVersion, isResponse: false, correlationId, clientId: this.clientId, body }
    this.session.input(['data', this.connection, Buffer.from(encodeFrame(frame)).toString('base64')])
    return correlationId
  }

  answer<T>(correlationId: number): T {
    this.session.until(() => this.answers.has(correlationId) || this.isClosed)
    return this.answers.get(correlationId) as T
  }

  request<T>(apiKey: number, apiVersion: number, body: Draft<unknown>): T {
    return this.answer(this.send(apiKey, apiVersion, body as object))
  }

  close(): void {
    this.isClosed = true
    this.session.input(['close', this.connection])
  }
}

export interface RecordedSession extends TrialResult {
  /** Runs the session again. */
  readonly plan: Plan
}

/** Runs a session, and once more from its recording, which must give the same. */
export async function runSession(setup: SessionSetup, script: (session: Session) => void): Promise<RecordedSession> {
  const plan = sessionPlan(setup)
  let recorded = plan
  const result = await runServed(plan, served, trial => {
    const session = new Session(trial)
    script(session)
    recorded = {
      ...plan,
      timing: { ...plan.timing, chaosUs: session.length },
      served: { ...plan.served!, inputs: session.inputs },
    }
    return Promise.resolve()
  })
  const again = runPlan(recorded, served)
  if (JSON.stringify(again.digests) !== JSON.stringify(result.digests)) throw new Error('the replay differs')
  return Object.assign(result, { plan: recorded })
}
