/** To which metadata modes an entry of a catalogue belongs: a defect, a known issue or a row of the guarantees. */
import { METADATA_MODES, type MetadataMode } from './cluster.ts'

export interface InModes {
  /** The one mode that runs the code in question. Absent: both modes run it. */
  readonly only?: MetadataMode
}

export function belongsTo({ only }: InModes, mode: MetadataMode = 'kraft'): boolean {
  return only === undefined || only === mode
}

export function modesOf(entry: InModes): readonly MetadataMode[] {
  return METADATA_MODES.filter(mode => belongsTo(entry, mode))
}

export const MODE_NAMES: Readonly<Record<MetadataMode, string>> = { kraft: 'KRaft', zookeeper: 'ZooKeeper mode' }
