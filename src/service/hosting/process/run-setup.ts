/**
 * Runs the `setup` commands of a service's definition, such as its migrations, as real processes. Their connections are
 * routed to the trial's databases, and their connections to Kafka and HTTP hosts are refused.
 */
import type { Socket } from 'node:net'
import { RunFiles, type WrittenFiles } from '../../../backend/processes/files/run-files.ts'
import { Processes, type ProcessGroup } from '../../../backend/processes/process-group.ts'
import { PULSE } from '../../../base/runtime/pulse.ts'
import { TrialError } from '../../../base/trial-error.ts'
import { masked } from '../../../base/secrets/secrets.ts'
import type { Switches } from '../../../config/switches.ts'
import type { SetupInput, SetupSession } from '../../databases/setup-session.ts'
import type { ServiceDefinition } from '../../definition/definition.ts'
import { addressText, isIsolated } from '../../definition/isolation.ts'
import { programsOf } from '../../definition/programs.ts'
import { Authority } from './certificates.ts'
import { type DatabaseName, DATABASES } from '../../../config/databases.ts'
import { Launch } from './launch.ts'
import { chooseNetwork } from './network/choose-network.ts'
import { setupRefusal } from './network/consent.ts'
import { HostNetwork } from './network/host-network.ts'
import { IsolatedNetwork, namespacesOfSetup } from './network/isolated-network.ts'
import { addInstance, type Client, type Network, type NetworkContext } from './network/network.ts'
import { projectPaths, writablePaths } from './project-paths.ts'
import { type Destination, NOISE } from './real-process.ts'
import { Relay, reset } from './relay.ts'
import { type ProjectSecrets, projectSecrets } from '../secrets/project-secrets.ts'

type Sessions = ReadonlyMap<string, SetupSession>

const LONGEST_MS = 600_000
/** A command that has tried Kafka is killed after this much inactivity, because Kafka clients may retry forever. */
const LONGEST_AFTER_KAFKA_MS = 20_000
const IDLE_MS = 2_000
const TICK_MS = 2
const KEPT_LINES = 10_000
const SHOWN_LINES = 12
const NO_CONNECTION = '(this command has connected to no database of the trial)'
const NO_GATE = { request: () => undefined, response: () => undefined }

/**
 * @returns the output of the commands, and the files that they have written
 * @throws TrialError('config'), with the property `setup` if a command has failed
 */
export async function runSetup(
  given: ServiceDefinition,
  folder: string,
  sessions: Sessions,
  switches: Switches,
  warn: (sentence: string) => void,
): Promise<{ readonly output: readonly string[]; readonly files: WrittenFiles | undefined }> {
  const { allowRealServers = false } = switches
  const output: string[] = []
  const definition = { ...given, isolate: true }
  const programs = programsOf(definition, 0)
    .filter(({ definition: { setup = [] } }) => setup.length > 0)
    .map(program => ({ ...program, hosts: program.hosts.slice(0, 1) }))
  const support = await namespacesOfSetup().support()
  if (!support.isAvailable && !allowRealServers) throw setupRefusal(definition.name, support)
  const choice = support.isAvailable
    ? undefined
    : await chooseNetwork({ definition, programs, folder }, { allowRealServers }, text => output.push(text))
  const writable = writablePaths(given, folder)
  const processes = await Processes.open()
  const authority = new Authority(processes.folder)
  const client = new SetupCommands(sessions, authority, projectSecrets(given, folder))
  const context: NetworkContext = {
    definition,
    programs,
    authority,
    processOn: () => client,
    destinationOf: (protocol, address) =>
      protocol === 'http' ? { origin: addressText(address) } : { protocol, peer: protocol },
    connectToProgram: () => undefined,
    refusedUser() {},
    fail: client.fail,
  }
  const files = new RunFiles({
    paths: isIsolated(given, switches) ? projectPaths(programsOf(given, 0), folder) : [],
    hasNamespaces: support.isAvailable,
    writable,
    ownFolders: [processes.folder],
    warn,
  })
  let all: Network | undefined
  try {
    await files.open()
    all = choice === undefined ? new IsolatedNetwork(context, files.namespace!, true) : new HostNetwork(context, choice)
    await all.open()
    for (const program of programs) {
      const options = { isIsolated: support.isAvailable, bareHosts: choice?.bareHosts.get(program.name) }
      const launch = new Launch(definition, program.definition, folder, options)
      const { network, addresses } = await addInstance(
        all,
        { program, host: program.hosts[0]!, origins: launch.origins },
        { brokers: ['kafka'], authority, folder: processes.folder },
      )
      for (const command of [program.definition.setup!].flat()) {
        const isLine = typeof command === 'string'
        const start = launch.optionsFor(addresses, isLine ? ['/bin/sh', '-c', command] : command)
        const shown = masked(isLine ? command : command.join(' '))
        const namespace = await network.enter()
        const run = client.run(shown, onLine => processes.start(files.optionsFor({ ...start, onLine }, namespace)))
        output.push(`== ${shown}`, ...(await run.finally(() => rejectRefusedWrite(shown, files))))
      }
    }
    return { output, files: files.keep() }
  } finally {
    await processes
      .close()
      .finally(() => all?.close())
      .finally(() => files.close())
  }
}

/** Even a command that goes on after the error may have left out what the service needs. */
function rejectRefusedWrite(command: string, { refusedWrite }: RunFiles): void {
  if (refusedWrite === undefined) return
  throw new TrialError(
    'config',
    `isolation has refused a write of the setup command \`${command}\` to your real files: ${refusedWrite}`,
    'let it write into the project; if it may change that folder, list it in `isolate: { writable: [...] }`',
  )
}

/** Runs one setup command at a time, and relays its connections to the databases. */
class SetupCommands implements Client {
  private readonly sessions: Sessions
  private readonly authority: Authority
  private readonly secrets: ProjectSecrets
  private readonly relays = new Set<Relay>()
  /** The harness's remarks on the current command, which are shown if the command fails. */
  private readonly notes = new Set<string>()
  /** The databases that a command has connected to, and that the definition lacks. */
  private readonly missing = new Set<DatabaseName>()
  private group: ProcessGroup | undefined = undefined
  private failure: unknown = undefined
  private ids = 0
  private activeAt = 0
  private kafkaAt = Infinity

  constructor(sessions: Sessions, authority: Authority, secrets: ProjectSecrets) {
    this.sessions = sessions
    this.authority = authority
    this.secrets = secrets
  }

  get groups(): ReadonlySet<number> {
    return this.group?.groups ?? new Set()
  }

  get isRunning(): boolean {
    return this.group !== undefined
  }

  readonly fail = (error: unknown): void => {
    this.failure ??= error
    this.group?.signal('SIGKILL')
  }

  async run(command: string, start: (onLine: (line: string) => void) => ProcessGroup): Promise<readonly string[]> {
    const lines = [] as string[]
    const connections = this.ids
    const onLine = (line: string): void => void (NOISE.test(line) || (lines.push(line) > KEPT_LINES && lines.shift()))
    const began = performance.now()
    let overdue: string | undefined
    this.notes.clear()
    this.kafkaAt = Infinity
    const group = (this.group = start(onLine))
    const timer = setInterval(() => {
      const now = performance.now()
      PULSE.publish(undefined)
      this.guarded(() => this.sessions.forEach(session => session.tick(now > this.activeAt + IDLE_MS)))
      if (now > began + LONGEST_MS) overdue = `has not ended after ${LONGEST_MS / 60_000} minutes`
      if (now > Math.max(this.kafkaAt, this.activeAt) + LONGEST_AFTER_KAFKA_MS) overdue = 'waits for Kafka'
      if (overdue !== undefined) group.signal('SIGKILL')
    }, TICK_MS)
    const { reason, error } = await group.ended
    clearInterval(timer)
    this.group = undefined
    // What the command has sent just before its end may not have been read yet.
    const cut = setTimeout(() => this.relays.forEach(relay => relay.cut()), IDLE_MS)
    await Promise.all([...this.relays].map(({ closed }) => closed))
    clearTimeout(cut)
    if (this.failure !== undefined) throw this.failure
    if (reason === 'exit code 0') return [...lines, ...(this.ids > connections ? [] : [NO_CONNECTION])]
    const notes = masked([...this.notes, ...(error === undefined ? [] : [`${error.message}: ${error.hint ?? ''}`])])
    // Stack frames are left out, because they would push out the line that says what happened.
    const last = lines.filter(line => !/^\s+at |^\s*$/.test(line)).slice(-SHOWN_LINES)
    const hint = [...notes, last.length === 0 ? 'it wrote nothing' : 'its last lines:', ...last].join('\n')
    const failure = new TrialError('config', `the setup command \`${command}\` ${overdue ?? `failed: ${reason}`}`, hint)
    const missing = [...this.missing].map(host => ({ host, port: DATABASES[host].port }))
    throw Object.assign(failure, { setup: { command, output: [...lines, ...notes], missing } })
  }

  accept(socket: Socket, destination: Destination): void {
    const refuse = (note: string): void => {
      this.notes.add(note)
      reset(socket.on('error', () => {}))
    }
    if ('origin' in destination)
      return refuse('its HTTP call was refused: `setup` has no network, so download dependencies first')
    const { protocol } = destination
    if (protocol === 'kafka') {
      this.kafkaAt = Math.min(this.kafkaAt, performance.now())
      return refuse('its connection to Kafka was refused: `setup` reaches only databases, and the trial creates topics')
    }
    if (!this.sessions.has(protocol)) {
      this.missing.add(protocol)
      return refuse(`its connection to ${DATABASES[protocol].title} was refused: add \`${protocol}: true\``)
    }
    // MySQL's server speaks first, so there are no first bytes in which to look for TLS.
    if (protocol === 'mysql') this.serve(socket, protocol)
    else this.authority.unwrap(socket, 'localhost', plain => this.serve(plain, protocol))
  }

  private serve(socket: Socket, protocol: DatabaseName): void {
    if (!this.isRunning) return reset(socket)
    const relay: Relay = new Relay(
      {
        host: protocol,
        secrets: this.secrets,
        session: { gate: () => NO_GATE, fail: this.fail },
        tell: text => void this.notes.add(text),
        enter: event =>
          this.guarded(() => {
            this.activeAt = performance.now()
            this.sessions.get(protocol)!.enter(event as SetupInput, relay)
          }),
      },
      ++this.ids,
      socket,
      { protocol, peer: protocol },
    )
    this.relays.add(relay)
    void relay.closed.then(() => this.relays.delete(relay))
  }

  private guarded(work: () => void): void {
    try {
      if (this.failure === undefined) work()
    } catch (error) {
      this.fail(error)
    }
  }
}
