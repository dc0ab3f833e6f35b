/**
 * Bundles the program into `dist`, because Node takes much longer to load hundreds of small files than a few large
 * ones. Part of `npm run build`. Modules that several entries share come into files of their own, so that a command
 * loads little that it does not need. Source maps lead back to the sources.
 */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { decode, encode } from '@jridgewell/sourcemap-codec'
import { rolldown } from 'rolldown'

const ROOT = fileURLToPath(new URL('..', import.meta.url))
/** Everything that is started, imported by users or loaded by its file name. Paths in `dist` are the same. */
const ENTRIES = JSON.parse(readFileSync(join(ROOT, 'scripts/program-entries.json'), 'utf8'))
const NOTES = 'dist/.build'
const ZOD = /node_modules[\\/]zod[\\/]/

/** Parts with code of `bench` only are not in the package, as `bench` itself. */
const folderOf = ({ moduleIds }) =>
  moduleIds.length > 0 && moduleIds.every(id => id.startsWith(join(ROOT, 'bench'))) ? 'bench/parts' : 'src/parts'

/** No stack trace names a line that has only brackets, or only a name or a constant of an object or a list. */
const ONLY_BRACKETS = /^\s*(?:[[\]{}),; ]|else|try|finally)*$/
const ONLY_DATA = /^\s*(?:(?:\w+|"[^"]*"): )?(?:-?\w+|"[^"]*"|\[]?|\{}?),?$/

/** Drops names, and positions within a source line. They are most of a map, and a stack trace needs only the line. */
function withLinesOnly(map, code, removedColumns) {
  const cannotThrow = code.split('\n').map(line => ONLY_BRACKETS.test(line) || ONLY_DATA.test(line))
  const beginsLine = ([, file, line], index, all) =>
    index === 0 || file !== all[index - 1][1] || line !== all[index - 1][2]
  const lines = decode(map.mappings).map((segments, at) =>
    cannotThrow[at]
      ? []
      : segments
          .filter(beginsLine)
          .map(([column, ...to]) => [Math.max(0, column - removedColumns[at]), ...to.slice(0, 3)]),
  )
  return { ...map, names: [], mappings: encode(lines) }
}

/** The bundler indents with tabs and the sources with spaces, so a line of a source that begins with a tab is text. */
const hasIndentedText = ({ moduleIds }) => moduleIds.some(id => existsSync(id) && /^\t/m.test(readFileSync(id, 'utf8')))

/** Writes a chunk again without its indentation, which only makes the package larger, and with a smaller map. */
function writeSmaller(chunk, map) {
  const lines = chunk.code.split('\n')
  const indentation = hasIndentedText(chunk) ? /^/ : /^\t*/
  const widths = lines.map(line => indentation.exec(line)[0].length)
  const path = join(ROOT, 'dist', chunk.fileName)
  writeFileSync(path, lines.map((line, at) => line.slice(widths[at])).join('\n'))
  writeFileSync(`${path}.map`, JSON.stringify(withLinesOnly(map, chunk.code, widths)))
}

/**
 * Zod is bundled, because its hundred files take 50 ms to load in each thread. It keeps its settings on `globalThis`, so
 * the copy gets an object of its own: the package changes no global, and shares nothing with the zod of a tested service.
 */
const privateZod = {
  name: 'private-zod',
  transform: {
    filter: { id: ZOD, code: 'globalThis' },
    handler: code => ({ code: `const globalThis = {};${code}`, map: null }),
  },
  generateBundle(_, files) {
    if (!Object.values(files).some(({ moduleIds = [] }) => moduleIds.some(id => ZOD.test(id)))) return
    const source = readFileSync(join(ROOT, 'node_modules/zod/LICENSE'))
    this.emitFile({ type: 'asset', fileName: 'src/parts/zod.LICENSE.txt', source })
  },
}

const program = await rolldown({
  input: Object.fromEntries(
    ENTRIES.map(name => [name, join(ROOT, `${name}.ts`)]).filter(([, path]) => existsSync(path)),
  ),
  platform: 'node',
  tsconfig: false,
  // Other packages are loaded from node_modules.
  external: /^(?!zod\/)[^./](?!:)/,
  plugins: [privateZod],
  transform: { target: 'es2022' },
  // The source maps name each module's file, so the code needs no comment with that name.
  experimental: { attachDebugInfo: 'none' },
  logLevel: 'warn',
})
const { output } = await program.write({
  dir: join(ROOT, 'dist'),
  format: 'esm',
  entryFileNames: '[name].js',
  chunkFileNames: chunk => `${folderOf(chunk)}/[name].js`,
  // Reports and errors contain names of classes.
  keepNames: true,
  comments: false,
  sourcemap: true,
  // Stack traces need only the positions, and a debugger in a clone reads the sources from their files.
  sourcemapExcludeSources: true,
})
await program.close()
for (const { fileName, source } of output.filter(file => file.fileName.endsWith('.map'))) {
  const chunk = output.find(file => `${file.fileName}.map` === fileName)
  writeSmaller(chunk, JSON.parse(source))
}
mkdirSync(join(ROOT, NOTES), { recursive: true })
writeFileSync(join(ROOT, NOTES, 'program.json'), JSON.stringify({ files: output.map(({ fileName }) => fileName) }))
