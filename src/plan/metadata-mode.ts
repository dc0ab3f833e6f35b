/** Determines the metadata mode (KRaft or ZooKeeper), and rejects the options that this mode does not support. */
import { TrialError } from '../base/trial-error.ts'
import type { MetadataMode } from '../config/cluster.ts'
import { DEFECTS } from '../catalogue/defects.ts'
import { KNOWN_ISSUES } from '../catalogue/known-issues/known-issues.ts'
import { belongsTo, type InModes, MODE_NAMES } from '../config/metadata-modes.ts'
import { type GenerateOptions, hasClusterFamilies, type PinnedConfig, PROFILES } from './generate-options.ts'

type Asked = Pick<GenerateOptions, 'metadata' | 'defects' | 'fixes' | 'families' | 'profile'>

/** A defect of ZooKeeper mode implies that mode. */
export function metadataOf({ metadata, defects }: Pick<Asked, 'metadata' | 'defects'>): MetadataMode {
  const isImplied = DEFECTS.some(({ id, only }) => only === 'zookeeper' && defects.some(defect => defect === id))
  return metadata ?? (isImplied ? 'zookeeper' : 'kraft')
}

/** @throws TrialError('config') for the first requested defect, fix, workload or feature that the mode lacks */
export function checkMetadata(options: Asked, workloads: readonly (InModes & { readonly name: string })[]): void {
  const mode = metadataOf(options)
  const { families, profile } = options
  const pinned: PinnedConfig = PROFILES[profile]
  const named = (what: string, ids: readonly string[], entries: readonly (InModes & { readonly id: string })[]) =>
    entries.filter(entry => ids.includes(entry.id) && !belongsTo(entry, mode)).map(({ id }) => `the ${what} ${id}`)
  const isKraft = mode === 'kraft'
  const [lacking] = [
    ...named('defect', options.defects, DEFECTS),
    ...named('fix', options.fixes, KNOWN_ISSUES),
    ...workloads.filter(workload => !belongsTo(workload, mode)).map(({ name }) => `the workload ${name}`),
    ...(!isKraft && pinned.transactionVersion === 2 ? [`the configuration ${profile}`] : []),
    ...(!isKraft && families.includes('membership') && !hasClusterFamilies(families)
      ? ['the family of faults membership']
      : []),
  ]
  if (lacking === undefined) return
  const other = isKraft ? 'zookeeper' : 'kraft'
  const isImplied = !isKraft && options.metadata === undefined
  throw new TrialError(
    'config',
    `${lacking} needs ${MODE_NAMES[other]}, but ${isImplied ? 'a chosen defect needs' : 'these trials run in'} ` +
      MODE_NAMES[mode],
    isImplied ? 'run them in two campaigns' : `leave it out, or use --metadata ${other}`,
  )
}

/** ZooKeeper mode follows Kafka 3.9, so it has neither transaction version 2 (KIP-890) nor KIP-848 groups. */
export const pinnedIn = (mode: MetadataMode, pinned: PinnedConfig): PinnedConfig =>
  mode === 'kraft' ? pinned : { ...pinned, transactionVersion: 1, groupProtocol: 'classic' }
