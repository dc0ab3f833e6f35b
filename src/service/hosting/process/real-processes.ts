/**
 * Implements the real half of the runtime for a service with a `command`. For each simulated machine it sets up ports
 * and a folder, and starts a real process whenever the simulation starts the machine's simulated process.
 */
import type { Socket } from 'node:net'
import { coded, type UnknownReason } from '../../../../checkers/verdict.ts'
import { RunFiles, type WrittenFiles } from '../../../backend/processes/files/run-files.ts'
import { LOOPBACK } from '../../../backend/served/broker-port.ts'
import { observeUnsupported } from '../../../backend/served/unsupported-protocols.ts'
import type { NetworkKind, RefusedUser } from '../../../plan/sweep/sweep.ts'
import { BROKER_PORT } from '../../../config/cluster.ts'
import type { Observer } from '../../../simulator/api/observation.ts'
import type { PortProtocol, ServiceDefinition } from '../../definition/definition.ts'
import { Responses } from '../../definition/feeds/responses.ts'
import { addressText, includesAddress, passThroughOf } from '../../definition/isolation.ts'
import type { Program } from '../../definition/programs.ts'
import { portOf, registryAddresses } from '../registry/addresses.ts'
import type { Address } from '../runtime.ts'
import { Authority } from './certificates.ts'
import { archiveFolder, ClassArchive } from './class-archive.ts'
import type { Connections, LiveSession, RealProcesses, Wire } from './contract.ts'
import { DATABASES } from '../../../config/databases.ts'
import { Launch } from './launch.ts'
import {
  type FilePlaces,
  type FileReading,
  type FileStamps,
  type LeftFiles,
  readLeftFiles,
  stampFiles,
} from './left-files.ts'
import type { NetworkChoice } from './network/choose-network.ts'
import { HostNetwork } from './network/host-network.ts'
import { IsolatedNetwork } from './network/isolated-network.ts'
import { addInstance, type Network, type NetworkContext } from './network/network.ts'
import { connectTo } from './network/sockets.ts'
import { Processes } from '../../../backend/processes/process-group.ts'
import { type Destination, type Machine, RealProcess } from './real-process.ts'
import { projectPaths, writablePaths } from './project-paths.ts'
import { projectSecrets } from '../secrets/project-secrets.ts'
import type { ServiceState } from '../service-state.ts'

export interface RealProcessesOptions {
  readonly definition: ServiceDefinition
  readonly programs: readonly Program[]
  /** The folder of the file with the definition. */
  readonly folder: string
  readonly brokers: readonly { readonly nodeId: number; readonly host: string }[]
  readonly network: NetworkChoice
  /** What keeps the processes from changing the user's files. By default it follows from the network. */
  readonly protection?: Protection
  readonly setup?: { readonly files: WrittenFiles | undefined } | undefined
  /** By program, the ports at which it takes the requests of the trial. */
  readonly servedPorts?: ReadonlyMap<string, readonly number[]>
  /** Words that are added to the command of each new process of a program. */
  readonly argumentsOf?: (program: string) => readonly string[]
  /** True for the lines of output that a checker reads. */
  readonly isChecked?: (line: string) => boolean
  /** Whether a JVM may get a class archive. By default each command runs unchanged. */
  readonly speedsUpStarts?: boolean
}

type Protection = 'layer' | 'copy' | 'none'

const PROTECTIONS: Readonly<Record<NetworkKind, Protection>> = { isolated: 'layer', fallback: 'copy', open: 'none' }
const MAX_KEPT_LINES = 200

interface Instance {
  readonly machine: Machine
  readonly output: string[]
  readonly disk: string
  process: RealProcess | undefined
}

export const realProcesses = (options: RealProcessesOptions, session: LiveSession): RealProcesses =>
  new Instances(options, session)

class Instances implements RealProcesses {
  private readonly options: RealProcessesOptions
  private readonly session: LiveSession
  private readonly instances = new Map<string, Instance>()
  private readonly used = new Set<Wire['protocol']>()
  private readonly refusedUsers = new Set<RefusedUser>()
  private network: Network | undefined = undefined
  private processes: Processes | undefined = undefined
  private files: RunFiles | undefined = undefined
  private authority: Authority | undefined = undefined
  private turns = 0
  private isClosed = false

  private readonly unsupported = observeUnsupported(problem => this.session.fail(problem))

  readonly observer: Observer = {
    wants: kind => kind === 'process-stopped' || kind === 'fault' || kind === 'mark',
    observe: (event, ...rest) => {
      if (event.kind === 'mark') this.unsupported.observe(event, ...rest)
      else for (const { process } of this.instances.values()) process?.follow()
    },
  }

  constructor(options: RealProcessesOptions, session: LiveSession) {
    this.options = options
    this.session = session
  }

  async open(runState: ServiceState, signal?: AbortSignal): Promise<void> {
    const { definition, programs, folder, network } = this.options
    const isIsolated = network.kind === 'isolated'
    try {
      this.processes = await Processes.open()
      const { namespace } = await this.openFiles(signal)
      this.authority = new Authority(this.processes.folder, passThroughOf(definition).length > 0)
      const context: NetworkContext = {
        definition,
        programs,
        authority: this.authority,
        processOn: host => this.instances.get(host)?.process,
        destinationOf: (protocol, address) => this.destinationOf(protocol, address),
        connectToProgram: address => this.connectToProgram(address),
        refusedUser: user => void this.refusedUsers.add(user),
        fail: error => this.session.fail(error),
      }
      this.network = isIsolated ? new IsolatedNetwork(context, namespace!) : new HostNetwork(context, network)
      await this.network.open()
      for (const program of programs) {
        const bareHosts = network.bareHosts.get(program.name)
        const launch = new Launch(definition, program.definition, folder, { isIsolated, bareHosts })
        for (const host of program.hosts) await this.addInstance(program, launch, host)
      }
    } catch (error) {
      await this.close()
      throw error
    }
    runState.startReal = env => {
      const instance = this.instances.get(env.node)!
      const process = (instance.process = new RealProcess(env, instance.machine, instance.process))
      if (this.isClosed || signal?.aborted === true) process.kill()
      return process
    }
  }

  turned(): void {
    if (this.isClosed) return
    for (const { machine, process } of this.instances.values()) {
      process?.follow()
      machine.network.follow(destination => this.isReachable(destination))
    }
  }

  output(host: string): readonly string[] {
    return this.instances.get(host)?.output ?? []
  }

  refusedWrite(): UnknownReason | undefined {
    const output = this.files?.refusedWrite
    return coded('read-only-path', output && `isolation has refused a write to your real files: ${output}`)
  }

  fileStamps(): FileStamps {
    return stampFiles(this.filePlaces)
  }

  leftFiles(reading: FileReading): LeftFiles {
    return readLeftFiles(this.filePlaces, reading)
  }

  private get filePlaces(): FilePlaces {
    const disks = [...this.instances.values()].map(({ disk }) => disk)
    return { folder: this.options.folder, files: this.files!, disks }
  }

  async close(): Promise<Connections> {
    this.isClosed = true
    for (const { process } of this.instances.values()) process?.kill()
    await this.processes?.close().finally(() => this.files?.close())
    return { used: this.used, refused: (await this.network?.close()) ?? [], refusedUsers: [...this.refusedUsers] }
  }

  private async openFiles(signal: AbortSignal | undefined): Promise<RunFiles> {
    const { programs, folder, network, setup, speedsUpStarts, protection = PROTECTIONS[network.kind] } = this.options
    this.files = new RunFiles({
      paths: protection === 'none' ? [] : projectPaths(programs, folder),
      hasNamespaces: protection === 'layer',
      writable: protection === 'layer' ? writablePaths(this.options.definition, folder) : [],
      ownFolders: [this.processes!.folder, ...(speedsUpStarts ? [await archiveFolder()] : [])],
      written: setup?.files,
      signal,
      warn: network.warn,
    })
    await this.files.open()
    return this.files
  }

  private destinationOf(protocol: PortProtocol, address: Address): Destination {
    if (protocol === 'http') return { origin: `http://${addressText(address)}` }
    if (protocol !== 'kafka') return { protocol, peer: protocol }
    // A Kafka address that the service has chosen only serves the bootstrap, so any broker that is up will do.
    const { brokers } = this.options
    return { protocol, peer: (brokers.find(({ host }) => this.session.accepts(host, BROKER_PORT)) ?? brokers[0]!).host }
  }

  private isReachable(destination: Destination): boolean {
    if ('origin' in destination) return true
    const { protocol, peer } = destination
    if (protocol === 'kafka') return this.session.accepts(peer, BROKER_PORT)
    // A connection to a database that the definition lacks is accepted, so that the user can be told about it.
    return this.options.definition[protocol] === undefined || this.session.accepts(peer, DATABASES[protocol].port)
  }

  /** Returns the instances that a host name stands for: all of a program, or a single one. */
  private instancesAt(name: string): readonly Instance[] {
    const { hosts = [name] } = this.options.programs.find(program => program.name === name) ?? {}
    return hosts.flatMap(host => this.instances.get(host) ?? [])
  }

  /** Connects to an instance with this host name. Those of a program take turns, as behind a load balancer. */
  private connectToProgram({ host: name, port }: Address): Promise<Socket> | undefined {
    const all = this.instancesAt(name)
    const running = all.filter(({ process }) => (process?.groups.size ?? 0) > 0)
    if (all.length === 0) return undefined
    return (running[this.turns++ % running.length] ?? all[0]!).machine.network.connect(port)
  }

  private async addInstance(program: Program, launch: Launch, host: string): Promise<void> {
    const { brokers, definition, speedsUpStarts } = this.options
    const { network, addresses } = await addInstance(
      this.network!,
      { program, host, origins: launch.origins },
      { brokers: brokers.map(broker => broker.host), authority: this.authority!, folder: this.processes!.folder },
    )
    const options = launch.optionsFor(addresses)
    const output: string[] = []
    const isRegistry = registryAddresses(definition)
    const passThrough = passThroughOf(definition)
    const isPassedThrough = (address: Address): boolean => includesAddress(passThrough, address.host, address.port)
    const machine: Machine = {
      network,
      servedPorts: this.options.servedPorts?.get(program.name) ?? [],
      session: this.session,
      processes: this.processes!,
      options,
      nextArguments: () => this.options.argumentsOf?.(program.name) ?? [],
      isChecked: this.options.isChecked ?? (() => false),
      archive: speedsUpStarts ? await ClassArchive.for(program.definition.command!, options) : undefined,
      files: this.files!,
      secrets: projectSecrets(definition, this.options.folder),
      responses: new Responses(definition.responses),
      addressOf(nodeId) {
        const port = addresses.brokers[brokers.findIndex(broker => broker.nodeId === nodeId)]
        return port === undefined ? undefined : { host: LOOPBACK, port }
      },
      authority: this.authority!,
      isPassedThrough,
      isProgram: name => this.instances.has(name) || this.options.programs.some(one => one.name === name),
      connectToServer: address => (isPassedThrough(address) ? connectTo(address) : this.connectToProgram(address)),
      used: protocol => void this.used.add(protocol),
      isRegistry: url => isRegistry(url.hostname, portOf(url)),
      wrote: line => void (output.push(line) > MAX_KEPT_LINES && output.shift()),
    }
    this.instances.set(host, { machine, output, disk: addresses.disk, process: undefined })
  }
}
