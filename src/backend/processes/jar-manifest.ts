/** Reads the manifest of a jar, which says whether and how `java -jar` starts it. */
import { unzipSync } from 'fflate'

const MANIFEST = 'META-INF/MANIFEST.MF'
const MAX_BYTES = 1 << 24

/** @returns the main attributes by their names in lower case, or none if the jar has no readable manifest */
export function manifestOf(jar: Buffer): ReadonlyMap<string, string> {
  let text: string
  try {
    const files = unzipSync(jar, { filter: ({ name, originalSize }) => name === MANIFEST && originalSize <= MAX_BYTES })
    text = new TextDecoder().decode(files[MANIFEST])
  } catch {
    return new Map()
  }
  // A line that begins with a space continues the previous one, and an empty line ends the main section.
  const [main = ''] = text.replace(/\r\n?/g, '\n').replaceAll('\n ', '').split('\n\n')
  return new Map(
    [...main.matchAll(/^([\w-]+): (.*)$/gm)].map(([, name, value]) => [name!.toLowerCase(), value!.trim()]),
  )
}
