/** Names a setting in a remedy as its reader writes it: as a flag of `trial run`, or as an option of `runTrials`. */
import { inspect } from 'node:util'
import { quote } from '../replay/shell-command.ts'

/** @param flag without its dashes, such as `sim-time` */
export type NameSetting = (flag: string, value?: string | true) => string

export const asFlag: NameSetting = (flag, value) => `--${flag}${typeof value === 'string' ? ` ${quote(value)}` : ''}`

export const asOption: NameSetting = (flag, value) => {
  const name = flag.replace(/-(\w)/g, (_, letter: string) => letter.toUpperCase())
  return `\`${name}${value === undefined ? '' : `: ${inspect(value)}`}\``
}

export const namingOf = ({ isOfRunTrials }: { readonly isOfRunTrials?: boolean }): NameSetting =>
  isOfRunTrials === true ? asOption : asFlag
