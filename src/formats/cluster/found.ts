/** What the readers of the formats find, before it is checked and joined into the description of one cluster. */
import type { ClusterDoubt, SettingsSource } from '../../config/described-cluster.ts'
import type { FilePlace, PlacedValue, PlacedValues } from '../places.ts'

interface FoundProcess {
  /** Undefined: only a file describes it, and its id will name it. */
  readonly name: string | undefined
  readonly place: FilePlace
  /** The host names under which other servers may know it. */
  readonly hosts: readonly string[]
  readonly settings: PlacedValues
  readonly rack?: string | undefined
  readonly isEphemeral?: boolean
}

/** A broker, a controller, or both. */
export interface FoundServer extends FoundProcess {
  readonly source: SettingsSource
  readonly release?: string | undefined
  readonly clusterId?: string | undefined
  /** A file of properties may stand for any number of servers, unlike a container or a pod. */
  readonly mayBeShared?: true
}

/** Its settings have the names of zoo.cfg. */
export interface FoundZooKeeper extends FoundProcess {
  readonly id?: number | undefined
  /** Compose files often keep a ZooKeeper that no broker uses any more. */
  readonly mayBeUnused?: true
}

export interface FoundTopic {
  readonly name: string
  readonly place: FilePlace
  /** Undefined: the brokers' default. */
  readonly partitions: number | undefined
  readonly replicationFactor: number | undefined
  readonly configs: PlacedValues
  readonly replicas?: readonly { readonly ids: readonly number[]; readonly place: FilePlace }[]
  /** Undefined: a command creates it, and any other file knows better what became of it. */
  readonly source: SettingsSource | undefined
}

/** A setting that decides whether records survive, in a place where no reader knows whether it applies. */
interface SkippedSetting {
  readonly place: FilePlace
  readonly name: string
  /** Empty: the value is not known. It is never printed. */
  readonly text: string
  /** What to say about the place, if the setting is not written there. */
  readonly cause?: string
}

export interface FoundProducer {
  readonly file: string
  readonly format: 'properties' | 'yaml'
  readonly settings: PlacedValues
}

export class FoundParts {
  readonly servers: FoundServer[] = []
  readonly zookeepers: FoundZooKeeper[] = []
  readonly topics: FoundTopic[] = []
  readonly producers: FoundProducer[] = []
  readonly doubts: ClusterDoubt[] = []
  readonly warnings: string[] = []
  readonly assumed: { readonly code: string; readonly text: string }[] = []
  readonly ignored = new Set<string>()
  readonly skipped: SkippedSetting[] = []
  /** Files and resources that may describe brokers or topics, but that no reader knows. */
  readonly unread: string[] = []
  /** By name, the pods that are not tied to one zone, and whether Kubernetes has to spread them evenly. */
  readonly movablePods = new Map<string, { readonly isSpread: boolean }>()
  /** The names of settings that are in force only if an unknown image applies its variables. */
  readonly settingsOfUnknownImages = new Set<string>()
  /** Neither files nor flags give the number of controllers or ZooKeeper servers. */
  areVotersAssumed = false
  /** What each file contains, in a phrase. */
  readonly contents = new Map<string, string>()
  /** The files say that the servers are spread over zones, but not over which. `isKnown`: Kafka is told the zones. */
  spread: { readonly isKnown: boolean } | undefined
  /** The metadata.version of the cluster, such as `4.0-IV3`. */
  metadataVersion: PlacedValue | undefined
  /** A snapshot or Kafka's tools list the brokers, so there are no others, and nothing shows producers or disks. */
  isOfRunningCluster = false
  /** The release that a running cluster has named. */
  release: string | undefined
  /** The levels of the features that a running cluster has named. */
  features: Readonly<Record<string, number>> = {}
  /** The values of `--set`. */
  readonly setByFlag: PlacedValues

  constructor(setByFlag: PlacedValues) {
    this.setByFlag = setByFlag
  }

  assume(code: string, text: string): void {
    if (!this.assumed.some(one => one.text === text)) this.assumed.push({ code, text })
  }

  doubt(code: string, reason: string, limits: Omit<ClusterDoubt, 'code' | 'reason'> = {}): void {
    if (limits.topics?.length === 0 || this.doubts.some(one => one.reason === reason)) return
    this.doubts.push({ code, reason, ...limits })
  }
}
