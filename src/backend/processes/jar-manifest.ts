/** Reads the manifest of a jar, which says whether and how `java -jar` starts it. */
import { inflateRawSync } from 'node:zlib'

const END_OF_DIRECTORY = Buffer.from('PK\x05\x06')
const DIRECTORY_ENTRY = 0x02014b50
const STORED = 0
const MAX_BYTES = 1 << 24

/** @returns the main attributes by their names in lower case, or none if the jar has no readable manifest */
export function manifestOf(jar: Buffer): ReadonlyMap<string, string> {
  let text: string
  try {
    text = unzip(jar, 'META-INF/MANIFEST.MF')?.toString() ?? ''
  } catch {
    return new Map()
  }
  // A line that begins with a space continues the previous one, and an empty line ends the main section.
  const [main = ''] = text.replace(/\r\n?/g, '\n').replaceAll('\n ', '').split('\n\n')
  return new Map(
    [...main.matchAll(/^([\w-]+): (.*)$/gm)].map(([, name, value]) => [name!.toLowerCase(), value!.trim()]),
  )
}

/** Finds a file through the central directory of a zip archive. @throws if the archive is damaged */
function unzip(zip: Buffer, name: string): Buffer | undefined {
  let entry = zip.readUInt32LE(zip.lastIndexOf(END_OF_DIRECTORY) + 16)
  while (zip.readUInt32LE(entry) === DIRECTORY_ENTRY) {
    const nameEnd = entry + 46 + zip.readUInt16LE(entry + 28)
    if (zip.toString('utf8', entry + 46, nameEnd) === name) {
      const header = zip.readUInt32LE(entry + 42)
      const start = header + 30 + zip.readUInt16LE(header + 26) + zip.readUInt16LE(header + 28)
      const data = zip.subarray(start, start + zip.readUInt32LE(entry + 20))
      return zip.readUInt16LE(entry + 10) === STORED ? data : inflateRawSync(data, { maxOutputLength: MAX_BYTES })
    }
    entry = nameEnd + zip.readUInt16LE(entry + 30) + zip.readUInt16LE(entry + 32)
  }
  return undefined
}
