/** One seed: random sessions through random faults, with the verdict and with what occurred. */
import { below, draw32 } from '../../../../src/base/random.ts'
import type { SimulationOptions } from '../../../../src/simulator/kernel/options.ts'
import { create, Ensemble, read } from './ensemble.ts'
import { type Anomaly, checkSessions } from './check-sessions.ts'
import { RandomFaults } from './random-faults.ts'
import { DIRECTORIES, type Random, RandomSessions } from './random-sessions.ts'

const FAULTS_MS = 5_000
const CLIENTS = ['user-1', 'user-2', 'user-3', 'user-4', 'user-5', 'user-6']

export interface RunResult {
  readonly anomalies: readonly Anomaly[]
  readonly occurred: ReadonlySet<string>
  readonly ensemble: Ensemble
}

function randomOf(seed: number, purpose: string): Random {
  let draws = 0
  const next = (bound: number): number => below(draw32(seed, purpose, draws++), bound)
  return { below: next, of: choices => choices[next(choices.length)]! }
}

/** With the fix of ZOOKEEPER-4785, unless `options` say otherwise. */
export function randomRun(seed: number, options: Partial<SimulationOptions> = {}): RunResult {
  const random = randomOf(seed, 'world')
  const ensemble = new Ensemble(
    random.of([3, 3, 5]),
    {
      rootKey: seed,
      network: { kind: 'drawn', minUs: 100, maxUs: random.of([500, 4_000]) },
      disk: { fsyncMinUs: 100, fsyncMaxUs: random.of([500, 8_000]) },
      interleaving: { kind: 'random', probability: 0.1, depth: 0 },
      choices: { mode: 'drawn', delay: 0.001, delayMaxUs: 300_000, break: 0.0005, tornWrite: 0.5 },
      fixes: new Set(['ZOOKEEPER-4785']),
      ...options,
    },
    { commitLogCount: random.of([3, 30, 500]), snapCount: random.of([20, 200]) },
  )
  const { simulation, hosts } = ensemble
  const admin = ensemble.connect()
  for (const directory of DIRECTORIES) while (admin.call(create(directory)).code === 'CONNECTIONLOSS');
  ensemble.resultOf(admin.session.close())
  // Every server has the directories before a session can read there.
  ensemble.run(400)
  const sessions = new RandomSessions(randomOf(seed, 'sessions'), hosts, random.of([60_000, 250_000]))
  for (const host of CLIENTS) simulation.addMachine(host).start(env => env.spawn('client', sessions.client(env)))
  const faults = new RandomFaults(ensemble, randomOf(seed, 'faults'), CLIENTS)
  ensemble.run(FAULTS_MS)
  faults.healAll()
  simulation.calm()
  sessions.isFinishing = true
  ensemble.until(() => sessions.finished === CLIENTS.length)
  const anomalies = checkSessions(sessions.records, ownersAtTheEnd(ensemble))
  return { anomalies, occurred: whatOccurred(ensemble, sessions), ensemble }
}

function ownersAtTheEnd(ensemble: Ensemble): number[] {
  ensemble.run(3_000)
  const { call } = ensemble.connect()
  const paths = DIRECTORIES.flatMap(path =>
    (call(read('getChildren', path)).children ?? []).map(name => `${path}/${name}`),
  )
  return paths.flatMap(path => call(read('exists', path)).stat?.ephemeralOwner || [])
}

function whatOccurred(ensemble: Ensemble, { records }: RandomSessions): Set<string> {
  const occurred = new Set([`${ensemble.hosts.length} servers`])
  for (const { mode, followerZxid, leaderZxid } of ensemble.all('zk-sync'))
    if (followerZxid !== leaderZxid) occurred.add(mode)
  for (const { type } of ensemble.all('zk-watch-fired')) occurred.add(type)
  for (const kind of ['zk-session-expired', 'machine-crash-loss'] as const)
    if (ensemble.all(kind).length > 0) occurred.add(kind)
  const committed = new Set(ensemble.all('zk-committed').map(({ zxid }) => zxid))
  const written = new Set(
    ensemble
      .all('zk-proposed')
      .flatMap(({ zxid, changes }) => (committed.has(zxid) ? changes.map(({ data }) => data) : [])),
  )
  for (const { request, response } of records.flatMap(({ calls }) => calls)) {
    occurred.add(`${request.op} ${response!.code}`)
    if (response!.code === 'CONNECTIONLOSS' && 'data' in request && written.has(request.data))
      occurred.add('lost response')
  }
  return occurred
}
