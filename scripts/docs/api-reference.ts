/** The reference of the API, from the declarations and doc comments that the entries of the package export. */
import { join } from 'node:path'
import { type Declared, type Doc, exportsOf, findDeclared, type Member } from './declarations.ts'
import { anchorOf, ROOT } from './markdown.ts'

const ENTRIES = { 'kafka-trial': 'src/index.ts', 'kafka-trial/vitest': 'src/api/vitest/index.ts' }
/** What these contain may change with any release, so the reference names them without their members. */
const OPAQUE = ['Workload']
/** Several exported types extend each of these, so their members are listed once, in a section of their own. */
const SHARED_BASES = ['CommonClientConfig']
/** Users get these from the context of a client, and never construct them. */
const isHandedOut = ({ name }: Declared): boolean => name.startsWith('Async')

export const publicExports = (): Declared[] => Object.values(ENTRIES).flatMap(file => exportsOf(join(ROOT, file)))

export function apiReference(): string {
  const exported = new Set([...publicExports().map(({ name }) => name), ...SHARED_BASES])
  return Object.entries(ENTRIES)
    .flatMap(([entry, file]) => {
      const all = exportsOf(join(ROOT, file))
      const links = all.map(({ name }) => `[\`${name}\`](#${anchorOf(name)})`)
      const sections = [...all, ...sharedBasesOf(all)].flatMap(one => section(one, exported))
      return [`## ${entry}`, links.join(' · '), ...sections]
    })
    .join('\n\n')
}

function sharedBasesOf(all: readonly Declared[]): Declared[] {
  return SHARED_BASES.flatMap(name => {
    const subtype = all.find(({ signature }) => signature.includes(` extends ${name}`))
    return (subtype && findDeclared(subtype.file, name)) ?? []
  })
}

function section(declared: Declared, exported: ReadonlySet<string>): string[] {
  const { name, signature, doc } = declared
  const members = OPAQUE.includes(name) ? [] : membersOf(declared, exported)
  const shown = members.filter(member => !(isHandedOut(declared) && member.signature.startsWith('constructor(')))
  return [
    `### ${name}`,
    `\`\`\`ts\n${signature}\n\`\`\``,
    sentences(doc),
    shown.map(item).join('\n'),
    ...doc.tags.filter(tag => tag.name === 'example').map(tag => tag.text),
  ].filter(part => part !== '')
}

/** With the members of each base type that has no section of its own. */
function membersOf({ signature, members, file }: Declared, exported: ReadonlySet<string>): Member[] {
  const bases = / extends ([^]*)/.exec(signature)?.[1] ?? ''
  const omitted = [...bases.matchAll(/'(\w+)'/g)].map(([, name]) => name!)
  const hidden = new Set([...omitted, ...members.map(nameOf)])
  const inherited = (bases.match(/\b[A-Z]\w+/g) ?? [])
    .filter(name => !exported.has(name))
    .flatMap(name => findDeclared(file, name) ?? [])
    .flatMap(base => membersOf(base, exported))
    .filter(member => !hidden.has(nameOf(member)))
  const optional = (member: Member): Member => ({ ...member, signature: member.signature.replace(/^(\w+):/, '$1?:') })
  return [...members, ...(bases.includes('Partial<') ? inherited.map(optional) : inherited)]
}

const nameOf = ({ signature }: Member): string => /^\w*/.exec(signature)![0]

function item({ signature, doc }: Member): string {
  const examples = doc.tags.filter(({ name }) => name === 'example').map(tag => `Example: \`${tag.text}\`.`)
  const text = [sentences(doc), ...examples].join(' ').replace(/\s+/g, ' ')
  const quoted = signature.includes('`') ? `\`\` ${signature} \`\`` : `\`${signature}\``
  return `- ${quoted}${text === '' ? '' : `<br>${text}`}`
}

const LABELS: Readonly<Record<string, string>> = { default: 'Default:', returns: 'Returns', throws: 'Throws' }
/** The value with which a default begins, unless it is told in words. */
const VALUE = /^(?:[-\d_.]+|true|false|null|'[^']*'|[[{][^]*[\]}])(?=$|;)/

function sentences({ text, tags }: Doc): string {
  const told = tags
    .filter(({ name }) => name in LABELS)
    .map(tag => `${LABELS[tag.name]} ${tag.text.replace(/\.$/, '').replace(VALUE, '`$&`')}.`)
  const parameters = tags.filter(({ name }) => name === 'param').map(tag => `${tag.text.replace(/^\w+/, '`$&`')}.`)
  return [text, ...parameters, ...told].join(' ').trim()
}
