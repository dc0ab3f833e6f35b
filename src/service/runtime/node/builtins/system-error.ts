/** Errors of the operating system, as Node reports them. */
import { getSystemErrorMap } from 'node:util'

const texts = new Map([...getSystemErrorMap()].map(([errno, [code, text]]) => [code, { errno, text }] as const))

/** The number that Node's own code expects of the operating system; negative. */
export const errnoOf = (code: string): number => texts.get(code)?.errno ?? -1

/** `target`: what the call was about, such as an address. */
export function systemError(code: string, syscall: string, target?: string): NodeJS.ErrnoException {
  const message = `${syscall} ${code}${target === undefined ? '' : ` ${target}`}`
  return Object.assign(new Error(message), { errno: errnoOf(code), code, syscall })
}

/** As `fs` reports errors, with the text of the operating system. */
export function fileError(code: string, syscall: string, path?: string, dest?: string): NodeJS.ErrnoException {
  const { errno, text } = texts.get(code) ?? { errno: -1, text: 'unknown error' }
  const paths = (path === undefined ? '' : ` '${path}'`) + (dest === undefined ? '' : ` -> '${dest}'`)
  const error = Object.assign(new Error(`${code}: ${text}, ${syscall}${paths}`), { errno, code, syscall })
  return Object.assign(error, path === undefined ? {} : { path }, dest === undefined ? {} : { dest })
}
