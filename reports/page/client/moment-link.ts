/** Parses and formats URL fragments such as `#t=3044900&m=17`: a time in microseconds, and a selected message. */

export interface CursorPosition {
  readonly time: number
  /** The index of the selected message, or -1. */
  readonly message: number
}

export function parseHash(hash: string): CursorPosition | null {
  const match = /^#t=(\d{1,15})(?:&m=(\d+))?$/.exec(hash)
  return match && { time: Number(match[1]), message: Number(match[2] ?? -1) }
}

export const hashOf = ({ time, message }: CursorPosition): string => `#t=${time}${message < 0 ? '' : `&m=${message}`}`
