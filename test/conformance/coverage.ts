/** Counts in which APIs, versions and error codes the clusters have agreed. */
import type { MetadataMode } from '../../src/config/cluster.ts'
import { apiName } from '../../src/kafka/protocol/api-keys.ts'
import { errorName } from '../../src/kafka/protocol/errors.ts'
import type { Exchange } from './dialogue.ts'
import { MODES } from './modes.ts'

export class Coverage {
  private readonly apis = new Map<string, { count: number; versions: Set<number>; errors: Set<string> }>()

  add({ api, version, answer }: Exchange): void {
    if (!this.apis.has(api)) this.apis.set(api, { count: 0, versions: new Set(), errors: new Set() })
    const seen = this.apis.get(api)!
    seen.count++
    seen.versions.add(version)
    if (typeof answer === 'string') seen.errors.add(answer)
    for (const [, code] of JSON.stringify(answer).matchAll(/errorCode":(-?\d+)/gi))
      seen.errors.add(errorName(Number(code)))
  }

  /** A line for each API of the mode that was compared, and one for the others, if there are any. */
  lines(mode: MetadataMode): string[] {
    const apis = MODES[mode].apis.map(({ apiKey, minVersion: min, maxVersion: max }) => ({
      name: apiName(apiKey),
      min,
      max,
    }))
    const compared = apis.flatMap(({ name, min, max }) => {
      const seen = this.apis.get(name)
      if (seen === undefined) return []
      const missing = Array.from({ length: max - min + 1 }, (_, at) => min + at).filter(one => !seen.versions.has(one))
      const versions = `${min}-${max}${missing.length === 0 ? '' : ` without ${missing.join(',')}`}`
      const errors = [...seen.errors].sort().join(', ')
      return [`${name.padEnd(30)}${String(seen.count).padStart(6)}  ${versions.padEnd(6)} ${errors}`]
    })
    const others = apis.filter(({ name }) => !this.apis.has(name)).map(({ name }) => name)
    return others.length === 0 ? compared : [...compared, `not compared: ${others.join(', ')}`]
  }
}
