/** `--metadata`, which every command has that starts a cluster. */
import { Option } from 'commander'
import { METADATA_MODES, type MetadataMode } from '../config/cluster.ts'
import type { TrialConfig } from '../trial/input/load-config.ts'
import { oneOf } from './suggest.ts'

export const metadataOption = (): Option =>
  new Option('--metadata <MODE>', 'kraft, as in Kafka 4.3, or zookeeper, as in Kafka 3.9; default: kraft')

/** @throws TrialError('usage') */
export const metadataMode = (text: string): MetadataMode => oneOf('metadata mode', text, METADATA_MODES)

/** From the flag, the environment or the config file; undefined if none names a mode. @throws TrialError('usage') */
export function metadataSetting(flag: string | undefined, config: TrialConfig = {}): MetadataMode | undefined {
  const text = flag ?? process.env['TRIAL_METADATA'] ?? config.run?.['metadata'] ?? config.metadata
  return text === undefined ? undefined : metadataMode(String(text))
}
