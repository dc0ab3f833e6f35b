/** Releases of Kafka, as flags, Strimzi and the tags of images name them. */
import { listed } from '../../base/text/words.ts'
import type { ClusterFacts } from '../../config/described-cluster.ts'
import type { FoundParts } from './found.ts'
import { errorAt } from '../places.ts'

/** The last release that has both metadata modes. It has no ELR, so it loses records where a newer one may not. */
const ASSUMED_RELEASE = '3.9'

/** `3.9.1` and `3.9-IV0` give `3.9`. */
export const releaseIn = (text: string): string | undefined => /^v?([0-4]\.\d{1,2})(?!\d)/.exec(text)?.[1]

function rank(release: string): number {
  const [major, minor] = release.split('.')
  return Number(major) * 100 + Number(minor)
}

export const isBefore = (release: string | undefined, other: string): boolean =>
  rank(release ?? ASSUMED_RELEASE) < rank(other)

/** The release of Kafka in a version of Confluent Platform. */
export function releaseOfConfluent(tag: string): string | undefined {
  const [major = 0, minor = 0] = /^(\d)\.(\d+)/.exec(tag)?.slice(1).map(Number) ?? []
  if (major >= 7) return `${major - 4}.${minor}`
  if (major === 6) return `2.${minor + 6}`
  if (major >= 4) return `${major - 3}.${minor}`
  return major === 3 ? (minor < 3 ? '0.10' : '0.11') : undefined
}

export function releaseOf(found: FoundParts, facts: ClusterFacts): string | undefined {
  const ofFiles = found.release === undefined ? found.servers.flatMap(server => server.release ?? []) : [found.release]
  const named = [...new Set(ofFiles)].sort((a, b) => rank(a) - rank(b))
  const release = facts.release === undefined ? named[0] : releaseIn(facts.release)
  if (facts.release !== undefined && release === undefined)
    throw errorAt({ file: '--release' }, `'${facts.release}' is not a release of Apache Kafka`, 'for example 3.9')
  if (release === undefined)
    found.assume('release', `No file names the release, so it counts as Kafka ${ASSUMED_RELEASE}. Use --release.`)
  else if (facts.release === undefined && named.length > 1)
    found.assume('release', `The servers run Kafka ${listed(named)}, and all count as ${release}. Use --release.`)
  if (isBefore(release, '2.0'))
    found.doubt('old-release', `Kafka ${release} truncates its logs by older rules, which are not simulated.`)
  return release
}
