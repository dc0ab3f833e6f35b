/**
 * UTF-8 of short texts. Calls of TextEncoder and TextDecoder leave JavaScript, which costs more than the few bytes of a
 * key or header. They are used only for longer or non-ASCII texts.
 */
import { allocateBytes } from '../bytes.ts'

const encoder = new TextEncoder()
// Without ignoreBOM, the decoder would drop a leading U+FEFF.
const decoder = new TextDecoder('utf-8', { ignoreBOM: true })
const SHORT_TEXT = 256
const SHORT_BYTES = 16

export function encodeUtf8(text: string): Uint8Array {
  const { length } = text
  if (length > SHORT_TEXT) return encoder.encode(text)
  const bytes = allocateBytes(length)
  for (let i = 0; i < length; i++) {
    const code = text.charCodeAt(i)
    if (code >= 0x80) return encoder.encode(text)
    bytes[i] = code
  }
  return bytes
}

export function decodeUtf8(bytes: Uint8Array): string {
  if (bytes.length > SHORT_BYTES) return decoder.decode(bytes)
  let text = ''
  for (let i = 0; i < bytes.length; i++) {
    const code = bytes[i]!
    if (code >= 0x80) return decoder.decode(bytes)
    text += String.fromCharCode(code)
  }
  return text
}

/** Whether `bytes` is what `encodeUtf8` returns for the text. */
export function isUtf8Of(bytes: Uint8Array, text: string): boolean {
  for (let i = 0; i < text.length; i++) {
    const code = text.charCodeAt(i)
    if (code >= 0x80) return isSame(bytes, encoder.encode(text))
    if (bytes[i] !== code) return false
  }
  return bytes.length === text.length
}

function isSame(a: Uint8Array, b: Uint8Array): boolean {
  if (a.length !== b.length) return false
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false
  return true
}

/**
 * The text after encoding and decoding. Half of a surrogate pair, such as a truncated emoji, has no UTF-8 and becomes
 * U+FFFD.
 */
export function asReadBack(text: string): string {
  for (let i = 0; i < text.length; i++)
    if ((text.charCodeAt(i) & 0xf800) === 0xd800) return decoder.decode(encoder.encode(text))
  return text
}
