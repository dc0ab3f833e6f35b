/** The classes, records, structs and enums of a program, with the names that their fields have in JSON. */
import type { FoundCommand } from './found-command.ts'
import { callsOf, codeOf, enclosed, literalOf, partsOf, wordsIn } from './source-text.ts'

export interface DataField {
  readonly name: string
  /** As the source has it. */
  readonly type: string
  /** Values or a format that an annotation asks for. */
  readonly hint?: string | undefined
}

export interface DataType {
  readonly name: string
  /** With its package, as Java's class loader names it. */
  readonly qualified?: string
  /** Types whose fields it has, too. */
  readonly bases?: readonly string[]
  readonly fields?: readonly DataField[]
  /** Of an enum. */
  readonly constants?: readonly string[]
  /** It is another name for this type. */
  readonly alias?: string
}

const ANNOTATION = /@[\w.:]+(?:\s*\((?:[^()"]|"(?:[^"\\]|\\.)*"|\([^()]*\))*\))?/g
const MODIFIERS = /\b(?:public|private|protected|final|volatile|override|lateinit|open)\s+/g
const NOT_SENT = /\b(?:static|transient|const)\b|@(?:JsonIgnore|GeneratedValue|Version|ManyToOne|OneToMany)\b/

function jvmField(text: string, isSnake: boolean): readonly DataField[] {
  const plain = text.replace(ANNOTATION, '').replace(MODIFIERS, '').replace(/=[^]*/, '').trim()
  const kotlin = /^va[lr]\s+(\w+)\s*:\s*(.+)$/.exec(plain)
  const java = /^([\w.]+(?:<.*>)?(?:\[\])?)\s+(\w+)$/.exec(plain)
  const [name, type] = kotlin ? [kotlin[1], kotlin[2]] : [java?.[2], java?.[1]]
  if (name === undefined || NOT_SENT.test(text)) return []
  const named = /(?:JsonProperty|SerializedName|SerialName|JsonbProperty)\([^"()]*"([^"]+)"/.exec(text)?.[1]
  const hint = /@Email/.test(text) ? 'email' : /@JsonFormat\([^)]*pattern\s*=\s*"([^"]+)"/.exec(text)?.[1]
  return [{ name: named ?? (isSnake ? wordsIn(name).join('_') : name), type: type!, hint }]
}

/** The members of a class, without its methods and inner classes. */
function membersOf(body: string, separators: string): readonly string[] {
  return partsOf(body.replace(/\}(?=\s*\n)/g, '};'), separators, ['([{', ')]}'])
}

function jvmTypes(code: string, file: string, isAllSnake: boolean): readonly DataType[] {
  const isKotlin = file.endsWith('.kt')
  const home = /^\s*package\s+([\w.]+)/m.exec(code)?.[1]
  const outer: { name: string; end: number }[] = []
  return [
    ...code.matchAll(
      /(?<![.:])\b(enum class|class|record|enum|interface)\s+([A-Z]\w*)\s*(?:<[^{(]*?>\s*(?=[({]|ext|imp))?/g,
    ),
  ].map(match => {
    const [whole, kind, name] = match as unknown as [string, string, string]
    const start = match.index + whole.length
    const components = code[start] === '(' ? enclosed(code, start) : undefined
    const after = components === undefined ? start : start + components.length + 2
    const head = (isKotlin ? /^[^{\n]*/ : /^[^{;]*/).exec(code.slice(after))![0]
    const body = code[after + head.length] === '{' ? enclosed(code, after + head.length) : ''
    const nesting = [...outer.filter(({ end }) => end > start).map(one => one.name), name].join('$')
    outer.push({ name, end: after + head.length + body.length })
    const qualified = home === undefined ? nesting : `${home}.${nesting}`
    if (kind.startsWith('enum')) {
      const constants = partsOf(partsOf(body, ';')[0] ?? '').flatMap(
        one =>
          /JsonProperty\("(.*?)"/.exec(one)?.[1] ??
          (code.includes('@JsonValue') ? /"(.*?)"/.exec(one)?.[1] : undefined) ??
          /\w+/.exec(one.replace(ANNOTATION, ''))?.[0] ??
          [],
      )
      return { name, qualified, constants }
    }
    const isSnake = isAllSnake || /@JsonNaming\([^)]*Snake/.test(code)
    const members = [...partsOf(components ?? ''), ...membersOf(body, isKotlin ? ';\n' : ';')]
    const bases = /(?:extends|^\s*:)\s*(\w+)/.exec(head)?.slice(1) ?? []
    return { name, qualified, bases, fields: members.flatMap(member => jvmField(member, isSnake)) }
  })
}

function goTypes(code: string): readonly DataType[] {
  const named = callsOf(code, /\b(\w+)\s+(?:\[\]|\*)?struct\s*\{/g).map(({ match, inside }): DataType => {
    const lines = partsOf(inside, '\n;', ['([{', ')]}'])
    const fields = lines.flatMap(line => {
      const [, name, type, tags = ''] = /^([A-Z]\w*)\s+([^`\s][^]*?)\s*(`[^`]*`)?$/.exec(line) ?? []
      const [, tag, options = ''] = /json:"([^",]*)([^"]*)"/.exec(tags) ?? []
      if (name === undefined || tag === '-') return []
      const hint = /oneof=[^,"]+|\b(?:uuid|email)/.exec(tags.replace(/json:"[^"]*"/, ''))?.[0]
      // A struct in place is found under the name of its field.
      const own = options.includes('string') ? 'digits' : type!.replace(/\bstruct\b[^]*/, name)
      return { name: tag || name, type: own, hint }
    })
    return { name: match[1]!, fields, bases: lines.flatMap(line => /^\*?(?:\w+\.)?([A-Z]\w*)$/.exec(line)?.[1] ?? []) }
  })
  const aliases = [...code.matchAll(/^type\s+(\w+)\s+(?:=\s*)?(?!struct|interface|func)(\S+)\s*$/gm)].map(
    ([, name, alias]) => {
      const constants = [...code.matchAll(new RegExp(String.raw`\s${name}\s*=\s*"([^"]+)"`, 'g'))].map(
        ([, word]) => word!,
      )
      return { name: name!, ...(constants.length > 0 ? { constants } : { alias: alias! }) }
    },
  )
  return [...named, ...aliases]
}

function pythonTypes(code: string): readonly DataType[] {
  const classes = code
    .replace(/"""[^]*?"""/g, '')
    .matchAll(/^class (\w+)(?:\(([^)]*)\))?:[ \t]*\n((?:[ \t].*\n?|\n)*)/gm)
  return [...classes].map(([, name, bases = '', body]) => {
    const members = partsOf(body!.split(/^\s*(?:async def|def|class)\s|^\s*@/m)[0]!, '\n', ['([{', ')]}'])
    if (/Enum\b/.test(bases))
      return {
        name: name!,
        constants: members.flatMap(
          line => literalOf(line.split('=')[1]) ?? /^\w+(?=\s*=)/.exec(line)?.[0].toLowerCase() ?? [],
        ),
      }
    const fields = members.flatMap(line => {
      const [, field, type] = /^([a-zA-Z]\w*)\s*:\s*([^]+)$/.exec(partsOf(line, '=', ['([{', ')]}'])[0] ?? '') ?? []
      if (field === undefined || /ClassVar/.test(type!) || field === 'model_config') return []
      // A default that the type itself has is right: `event_type: str = "order.created"`.
      const given = /type|version|status|currency/.test(field)
        ? /=\s*(?:Field\((?:default=)?)?["']([^"']+)["']/.exec(line)?.[1]
        : undefined
      return { name: /alias\s*=\s*["']([^"']+)/.exec(line)?.[1] ?? field, type: type!, hint: given && `oneof=${given}` }
    })
    return { name: name!, bases: bases.match(/\w+/g) ?? [], fields }
  })
}

function nodeTypes(code: string): readonly DataType[] {
  return callsOf(code, /\b(?:interface|type|class)\s+(\w+)(?:\s+extends\s+(\w+))?\s*=?\s*\{/g).map(
    ({ match, inside }) => ({
      name: match[1]!,
      bases: match[2] === undefined ? [] : [match[2]],
      fields: partsOf(inside, ';,\n').flatMap(line => {
        const [, name, type] = /^(?:readonly\s+)?(\w+)[?!]?\s*:\s*([^=]+)/.exec(line) ?? []
        return name === undefined ? [] : { name, type: type! }
      }),
    }),
  )
}

/** @param isSnake the settings of Jackson turn all names into snake_case */
export function dataTypesOf({ project, files, language }: FoundCommand, isSnake: boolean): readonly DataType[] {
  const read = { jvm: jvmTypes, go: goTypes, python: pythonTypes, node: nodeTypes }[language]
  return files.flatMap(file => read(codeOf(project, file), file, isSnake))
}
