/** Decides whether the described cluster keeps its metadata in KRaft or in ZooKeeper. */
import type { MetadataMode } from '../../config/cluster.ts'
import type { ClusterFacts } from '../../config/described-cluster.ts'
import { MODE_NAMES } from '../../config/metadata-modes.ts'
import type { FoundParts, FoundServer } from './found.ts'
import { errorAt, type FilePlace, placeText, textOf } from '../places.ts'
import { isBefore } from './releases.ts'

const KRAFT_SIGNS = ['process.roles', 'controller.quorum.voters', 'controller.quorum.bootstrap.servers']

const placeOfAny = (servers: readonly FoundServer[], names: readonly string[]): FilePlace | undefined =>
  servers.flatMap(({ settings }) => names.map(name => settings.get(name))).find(value => textOf(value))?.place

/** @returns also the servers that belong to that mode */
export function modeOf(
  found: FoundParts,
  facts: ClusterFacts,
  release: string | undefined,
): { readonly metadata: MetadataMode; readonly servers: readonly FoundServer[] } {
  const { servers } = found
  const withoutRoles = servers.filter(({ settings }) => textOf(settings.get('process.roles')) === undefined)
  if (
    servers.some(({ settings }) => /^true$/i.test(textOf(settings.get('zookeeper.metadata.migration.enable')) ?? ''))
  ) {
    found.doubt('migration', 'A migration from ZooKeeper to KRaft is not simulated.')
    return withoutRoles.length > 0 ? { metadata: 'zookeeper', servers: withoutRoles } : { metadata: 'kraft', servers }
  }
  const zookeeper =
    placeOfAny(servers, ['zookeeper.connect']) ?? found.zookeepers.find(one => one.mayBeUnused !== true)?.place
  // A broker with ZooKeeper ignores a list of voters.
  const kraft = placeOfAny(servers, zookeeper === undefined ? KRAFT_SIGNS : ['process.roles'])
  if (kraft !== undefined && zookeeper !== undefined && (facts.metadata !== 'kraft' || withoutRoles.length > 0))
    throw errorAt(
      zookeeper,
      `this is for ZooKeeper, but ${placeText(kraft)} is for KRaft`,
      'pass the files of one cluster; if ZooKeeper is left over from a migration, use --metadata kraft',
    )
  const shown = kraft === undefined ? zookeeper && 'zookeeper' : 'kraft'
  if (shown !== undefined && shown !== (facts.metadata ?? shown))
    throw errorAt((kraft ?? zookeeper)!, `this is for ${MODE_NAMES[shown]}, unlike --metadata`, 'leave out --metadata')
  checkAllHave(servers, kraft === undefined ? 'zookeeper.connect' : 'process.roles')
  const metadata = shown ?? facts.metadata ?? assumedMode(found, release)
  if (metadata === 'kraft' ? isBefore(release, '2.8') : !isBefore(release, '4.0')) {
    const place = facts.release === undefined ? (kraft ?? zookeeper ?? { file: '--metadata' }) : { file: '--release' }
    throw errorAt(place, `Kafka ${release} has no ${MODE_NAMES[metadata]}`, 'give the right release with --release')
  }
  return { metadata, servers }
}

/** Otherwise a part of a file, or a container that cannot start, would count as one more broker. */
function checkAllHave(servers: readonly FoundServer[], name: string): void {
  const given = placeOfAny(servers, [name])
  const other = servers.find(server => placeOfAny([server], [name]) === undefined)
  if (given !== undefined && other !== undefined)
    throw errorAt(
      other.place,
      `this server lacks ${name}, unlike that in ${placeText(given)}`,
      'pass the whole configuration of each server, and one cluster at a time',
    )
}

function assumedMode(found: FoundParts, release: string | undefined): MetadataMode {
  const names = [...found.servers.flatMap(({ settings }) => [...settings.keys()]), ...found.setByFlag.keys()]
  const hasSigns =
    found.zookeepers.length > 0 ||
    names.some(name => name.startsWith('zookeeper.')) ||
    (names.includes('broker.id') && !names.includes('node.id'))
  const metadata = isBefore(release, hasSigns ? '4.0' : '3.3') ? 'zookeeper' : 'kraft'
  const keeper = metadata === 'kraft' ? 'KRaft' : 'ZooKeeper'
  found.assume('metadata', `No file says where the metadata is kept, so it is in ${keeper}. Use --metadata.`)
  return metadata
}
