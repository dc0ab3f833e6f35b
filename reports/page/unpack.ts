/** Gives back the data that `pack` has packed, as described in `packed.ts`. Runs in the browser and in Node. */
import { DIFFERENCES, OBJECTS, type Packed, REPEATED, ROWS, TYPED } from './packed.ts'

/** Decodes packed JSON that was compressed with gzip and encoded in base64. */
export async function unpackText<T>(text: string): Promise<T> {
  const binary = atob(text.trim())
  const bytes = new Uint8Array(binary.length)
  for (let index = 0; index < bytes.length; index++) bytes[index] = binary.charCodeAt(index)
  const stream = new Blob([bytes]).stream().pipeThrough(new DecompressionStream('gzip'))
  return unpack((await new Response(stream).json()) as Packed) as T
}

/** Modifies `packed` in place, and reuses its objects in the result. */
export function unpack(packed: Packed): unknown {
  if (typeof packed !== 'object' || packed === null) return packed
  if (Array.isArray(packed)) return unpackArray(packed)
  const object = packed as Record<string, unknown>
  for (const key of Object.keys(object)) object[key] = unpack(object[key] as Packed)
  return object
}

function unpackArray(packed: readonly Packed[]): ArrayLike<unknown> {
  switch (packed[0]) {
    case DIFFERENCES:
      return sums(packed as readonly number[], new Array<number>(packed.length - 1))
    case TYPED:
      return sums(packed as readonly number[], new Float64Array(packed.length - 1))
    case REPEATED: {
      const distinct = unpack(packed[1]!) as readonly unknown[]
      return (unpack(packed[2]!) as readonly number[]).map(index => distinct[index])
    }
    case OBJECTS:
      return objects(packed[1] as readonly string[], packed.slice(2).map(unpack) as unknown[][])
    case ROWS: {
      const columns = packed.slice(1).map(unpack) as unknown[][]
      return columns[0]!.map((_, row) => columns.map(column => column[row]))
    }
    default:
      return packed.slice(1).map(unpack)
  }
}

function sums<T extends { [index: number]: number }>(packed: readonly number[], result: T): T {
  let sum = 0
  for (let index = 1; index < packed.length; index++) result[index - 1] = sum += packed[index]!
  return result
}

function objects(keys: readonly string[], columns: readonly (readonly unknown[])[]): object[] {
  return columns[0]!.map((_, row) => {
    const object: Record<string, unknown> = {}
    for (let column = 0; column < keys.length; column++) object[keys[column]!] = columns[column]![row]
    return object
  })
}
