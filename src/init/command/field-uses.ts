/** Follows a decoded record through variables and calls, and collects the keys that the code reads from it. */
import { type Path, pathOf } from '../records/shape.ts'
import type { Language } from './found-command.ts'
import { modelFieldsIn } from './model-fields.ts'
import { callsOf, partsOf } from './source-text.ts'

/** With the type that the code around it shows, if any. */
export type FieldUses = ReadonlyMap<Path, string | undefined>

const DECODED =
  /^(?:await\s+)?(?:\w*json\.loads|JSON\.parse|[\w.]*\.(?:readTree|parseString)|new JSONObject|\w*(?:deseriali[sz]e|decode|parse)\w*)\(|^(?:\w+\.)*(?:msg|message|record|rec|m|event)\.value\b|^[\w.]*\.readValue\(.*\bMap\b/i
const KEY = String.raw`\??\.(?:get\w*|opt\w*|path|pop)\(\s*["']([\w.@-]+)["'][^()]*(?:\(\))?\)|\[\s*["']([\w.@-]+)["']\s*\]|\[(0)\]`
const PROPERTY = String.raw`\??\.([A-Za-z_]\w*)\b(?!\()`
const ASSIGNED = /(?<![.\w])(\w+)(?:,\s*\w+)?(?: *: *[\w[\], |<>.]+?)? *:?=(?![=>])\s*(.*)/g
const LOOPED = /\bfor\s*\(?(?:[\w<>]+\s+)?(\w+)\s*(?:\sin\s|\sof\s|:\s)\s*(.*)/g
const FUNCTION =
  /\b(?:def|function|func|fun|void|const|private \w+|async)\s+(?:\([^()]*\)\s*)?(\w+)\s*(?:=\s*(?:async\s*)?)?\(/g
const TYPES_BEFORE: readonly (readonly [RegExp, string])[] = [
  [/\b(?:int|float|Decimal|Number|parseInt|parseFloat|BigInt|round|abs)\((?:str\()?$|[*/] ?$/, 'number'],
  [/(?:UUID|fromString|uuid\.\w+)\((?:str\()?$/, 'uuid'],
  [/fromtimestamp\($/, 'number'],
  [/(?:fromisoformat|isoparse|new Date)\($/, 'date'],
]
const TYPES_AFTER: readonly (readonly [RegExp, string])[] = [
  [/^\.as(?:Long|Int|Double)|^\.\(float64\)|^\s*(?:[*/]|[<>]=?)\s*[\w(]/, 'number'],
  [/^\.asBoolean|^\.\(bool\)/, 'boolean'],
  [/^\.(?:items|keys|values)\(/, 'object'],
  [/^\.(?:map|forEach|reduce|join)\(/, 'array'],
]
const MAX_DEPTH = 5
const MAX_PASSES = 5

export function fieldUsesIn(code: string, language: Language): FieldUses {
  const step = language === 'node' ? `${KEY}|${PROPERTY}` : KEY
  const chain = new RegExp(String.raw`(?<![\w.])(\w+)(?:\.value\b(?:\(\))?)?((?:${step})*)`, 'g')
  const variables = new Map<string, Path>()
  const uses = new Map<Path, string | undefined>()
  const below = (path: Path, steps: string): Path =>
    pathOf(
      path,
      ...[...steps.matchAll(new RegExp(step, 'g'))]
        .map(match => match.slice(1).find(Boolean)!)
        .filter(name => name !== 'length'),
    )
  const pathAt = (expression: string): Path | undefined => {
    if (DECODED.test(expression))
      return below('value', new RegExp(String.raw`(?:\)|value)((?:${KEY})+)`).exec(expression)?.[1] ?? '')
    const [whole = '', name = '', steps = ''] = new RegExp(`^${chain.source}`).exec(expression) ?? []
    const isPlain = /^(?:\s*$|\s*[;:,)\]{]|\s+(?:or|as|if|\|\||\?\?)\s|\.\(map)/.test(expression.slice(whole.length))
    return isPlain && variables.has(name) ? below(variables.get(name)!, steps) : undefined
  }
  const bind = (name: string | undefined, path: Path | undefined): void => {
    if (name !== undefined && path !== undefined && !variables.has(name) && path.split('\t').length <= MAX_DEPTH)
      variables.set(name, path)
  }
  const functions = callsOf(code, FUNCTION).map(({ match, args }) => ({
    calls: callsOf(code, new RegExp(String.raw`\b${match[1]}\(`, 'g')),
    parameters: args.filter(arg => !/^(?:self|cls)$/.test(arg)),
  }))
  const destructure = (names: string, path: Path): void => {
    for (const part of partsOf(names)) {
      const [, key, name = key] = /^(\w+)(?:\s*:\s*(\w+))?/.exec(part) ?? []
      if (key !== undefined) bind(name, pathOf(path, key))
    }
  }
  for (const [, name] of code.matchAll(/Unmarshal\([^()]*[vV]alue,\s*&(\w+)/g)) bind(name, 'value')
  for (let pass = 0; pass < MAX_PASSES; pass++) {
    for (const [, name, expression] of code.matchAll(ASSIGNED)) bind(name, pathAt(expression!))
    for (const [, name, expression] of code.matchAll(LOOPED)) {
      const path = pathAt(expression!)
      if (path !== undefined && path !== 'value') bind(name, pathOf(path, 0))
    }
    for (const [, names, expression] of code.matchAll(/\{([^{}]*)\}\s*(?::\s*\w+\s*)?=\s*(.*)/g))
      if (pathAt(expression!) !== undefined) destructure(names!, pathAt(expression!)!)
    for (const { calls, parameters } of functions)
      for (const { args } of calls)
        for (const [at, parameter] of parameters.entries()) {
          const path = pathAt(args[at] ?? '')
          const name = language === 'jvm' && !parameter.includes(':') ? /\w+$/ : /^\w+/
          if (path !== undefined && parameter.startsWith('{')) destructure(parameter.slice(1).split('}')[0]!, path)
          else bind(name.exec(parameter)?.[0], path)
        }
  }
  if (language === 'python') for (const [path, type] of modelFieldsIn(code, pathAt)) uses.set(path, type)
  // A handler that is registered, and never called by name, has one of the usual names for its record.
  for (const name of ['event', 'payload', 'data', 'body', 'order', 'record', 'message', 'msg'])
    if (language === 'python') bind(name, 'value')
  for (const { 0: whole, 1: name, 2: steps, index } of code.matchAll(chain)) {
    const [before, after] = [
      code.slice(Math.max(0, index - 30), index),
      code.slice(index + whole.length, index + whole.length + 30),
    ]
    if (!variables.has(name!) || (steps !== '' && /^\s*=[^=]/.test(after))) continue
    const path = below(variables.get(name!)!, steps!)
    if (path !== 'value') uses.set(path, uses.get(path) ?? typeAround(before, steps!, after))
  }
  for (const path of requiredKeys(code)) if (!uses.has(path)) uses.set(path, undefined)
  return uses
}

/** From lists of the keys that a record must have. */
const requiredKeys = (code: string): readonly Path[] =>
  [...code.matchAll(/required\w*(?:\s*:[^=\n]+)?\s*=\s*[[({]((?:\s*["']\w+["'],?)+)/gi)]
    .flatMap(([, names]) => names!.match(/\w+/g)!)
    .map(name => pathOf('value', name))

function typeAround(before: string, steps: string, after: string): string | undefined {
  return (
    TYPES_BEFORE.find(([pattern]) => pattern.test(before))?.[1] ??
    TYPES_AFTER.find(([pattern]) => pattern.test(after))?.[1] ??
    (/\.get(?:Long|Int|Double)\([^()]*\)$|,\s*\d[\d.]*\)$/.test(steps) ? 'number' : undefined)
  )
}
