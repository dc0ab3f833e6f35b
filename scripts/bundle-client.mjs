/**
 * Bundles the scripts of the pages and their style into `client.js`, `buttons.js` and `client.css` in
 * `dist/reports/page`. Part of `npm run build`. Does nothing when neither the modules of the last bundles nor their
 * output have changed.
 */
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { fileURLToPath } from 'node:url'

const ROOT = fileURLToPath(new URL('..', import.meta.url))
const FOLDER = 'reports/page/client'
const SCRIPT = 'dist/reports/page/client.js'
const BUTTONS = 'dist/reports/page/buttons.js'
const STYLE = 'dist/reports/page/client.css'
const STAMP = 'dist/.build/client.json'
const SETTINGS = ['scripts/bundle-client.mjs', `${FOLDER}/client.css`]

const at = path => join(ROOT, path)
const read = path => readFileSync(at(path), 'utf8')

/** Undefined when one of the files does not exist. */
function hashOf(paths) {
  if (!paths.every(path => existsSync(at(path)))) return undefined
  const hash = createHash('sha256')
  for (const path of paths) hash.update(`${path}\0`).update(readFileSync(at(path)))
  return hash.digest('hex')
}

function isUpToDate() {
  if (!existsSync(at(STAMP))) return false
  const { files, hash } = JSON.parse(read(STAMP))
  return hash !== undefined && hashOf(files) === hash
}

async function bundle(entry) {
  const { rolldown } = await import('rolldown')
  const build = await rolldown({
    input: at(`${FOLDER}/${entry}`),
    platform: 'browser',
    tsconfig: false,
    transform: {
      target: 'es2022',
      // Calls of `h` are shorter than those of the runtime that the type checker assumes.
      jsx: { runtime: 'classic', pragma: 'h', pragmaFrag: 'Fragment' },
      inject: { h: ['preact', 'h'], Fragment: ['preact', 'Fragment'] },
    },
    treeshake: { moduleSideEffects: false },
    logLevel: 'warn',
  })
  const { output } = await build.generate({ format: 'iife', minify: true, comments: false })
  await build.close()
  return output[0]
}

/** The licence of Preact asks for it in every copy. */
const notice = () => `/*! Preact, ${read('node_modules/preact/LICENSE').trim()}\n*/\n`

const withoutSpaces = css =>
  css
    .replace(/\/\*.*?\*\//gs, '')
    .replace(/\s+/g, ' ')
    .replace(/ ?([{};,]) ?/g, '$1')
    .replace(/: /g, ':')
    .replaceAll(';}', '}')
    .trim()

if (!isUpToDate()) {
  const [client, buttons] = [await bundle('main.tsx'), await bundle('buttons.ts')]
  mkdirSync(dirname(at(STAMP)), { recursive: true })
  mkdirSync(dirname(at(SCRIPT)), { recursive: true })
  writeFileSync(at(SCRIPT), notice() + client.code)
  writeFileSync(at(BUTTONS), buttons.code)
  writeFileSync(at(STYLE), withoutSpaces(read(`${FOLDER}/client.css`)))
  const modules = [...client.moduleIds, ...buttons.moduleIds].filter(id => existsSync(id)).map(id => relative(ROOT, id))
  const files = [...modules, ...SETTINGS, SCRIPT, BUTTONS, STYLE]
  writeFileSync(at(STAMP), JSON.stringify({ files, hash: hashOf(files) }))
}
