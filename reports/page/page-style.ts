/** Style of the static page. The script of the page brings its own for the explorer, with the same colours. */

const LIGHT = `--bg: #f6f6f4; --card: #fff; --ink: #1d1f24; --dim: #5d616a; --line: #e0e0dc; --accent: #2457c5;
--accent-bg: #e8eefb; --bad: #b3261e; --bad-bg: #fbe9e7; --warn: #8f5300; --warn-bg: #fdf1dc; --ok: #1d6f42;
--ok-bg: #e4f3ea; color-scheme: light;`

const DARK = `--bg: #15171b; --card: #1e2126; --ink: #e8e9ec; --dim: #9ba1ab; --line: #33373e; --accent: #8fb2ff;
--accent-bg: #24304d; --bad: #ff8a80; --bad-bg: #47211f; --warn: #f0b35a; --warn-bg: #3d2f17; --ok: #7fd1a0;
--ok-bg: #1d3a2a; color-scheme: dark;`

const BASE = `
* { box-sizing: border-box; }
body { margin: 0; background: var(--bg); color: var(--ink); font-variant-numeric: tabular-nums;
  font: 14px/1.45 system-ui, -apple-system, "Segoe UI", "DejaVu Sans", sans-serif; }
a { color: var(--accent); }
h1 { font-size: 19px; line-height: 1.3; margin: 0 0 10px; text-wrap: balance; overflow-wrap: anywhere; }
h2 { font-size: 13px; margin: 16px 0 6px; color: var(--dim); font-weight: 600; }
h3 { font-size: 13px; margin: 0 0 6px; font-weight: 600; }
p { margin: 0 0 8px; overflow-wrap: anywhere; }
code, pre { font: 12px/1.5 ui-monospace, SFMono-Regular, Menlo, Consolas, "DejaVu Sans Mono", monospace; }
pre { background: var(--card); border: 1px solid var(--line); border-radius: 5px; padding: 7px 9px; margin: 0 0 6px;
  white-space: pre-wrap; overflow-wrap: anywhere; }
button, select, input { font: inherit; color: inherit; }
button { background: var(--card); border: 1px solid var(--line); border-radius: 5px; padding: 3px 9px; cursor: pointer; }
button:hover { border-color: var(--dim); }
summary { cursor: pointer; color: var(--dim); }
:focus-visible { outline: 2px solid var(--accent); outline-offset: 1px; }
.nb, no-break { white-space: nowrap; }
no-break { display: contents; }
.dim { color: var(--dim); }
.js, .js-only { display: none; }
:root.scripted .js { display: inline-block; }
:root.scripted .js-only { display: block; }
`

const FRAME = `
.top { display: flex; gap: 10px; align-items: center; padding: 4px 16px; border-bottom: 1px solid var(--line);
  background: var(--card); }
.top nav { margin-left: auto; display: flex; gap: 14px; }
.top nav a { color: var(--dim); text-decoration: none; }
.top nav a:hover { color: var(--ink); }
.badge { color: var(--card); border-radius: 4px; padding: 1px 8px; font-size: 12px; }
pre .minus { color: var(--ok); }
pre .plus { color: var(--bad); }
p.warning { background: var(--warn-bg); box-shadow: inset 3px 0 var(--warn); padding: 6px 10px; }
.badge.bad { background: var(--bad); }
.badge.good { background: var(--ok); }
main { padding: 0 16px 60px; max-width: 1760px; margin: auto; }
.screen { display: grid; grid-template-columns: 360px minmax(0, 1fr); gap: 20px; padding-top: 14px; align-items: start; }
aside { min-width: 0; }
#app { scroll-margin-top: 4px; }
.block { background: var(--card); border: 1px solid var(--line); border-radius: 8px; padding: 4px 16px 14px;
  margin-top: 18px; scroll-margin-top: 8px; }
.block > h2 { font-size: 15px; color: var(--ink); margin: 10px 0; }
`

const VERDICT = `
.promise, .why, .faults { font-size: 13px; }
.story { list-style: none; margin: 0 0 12px; padding: 0; }
.step { display: grid; grid-template-columns: 22px 1fr auto; gap: 4px 6px; padding: 5px 8px 5px 4px; color: var(--ink);
  border-left: 3px solid var(--line); border-radius: 0 5px 5px 0; text-decoration: none; }
a.step:hover { background: var(--card); }
.step .n { font-weight: 700; text-align: center; }
.step .x { overflow-wrap: anywhere; min-width: 0; }
.step time { color: var(--dim); font-size: 11px; padding-top: 2px; white-space: nowrap; }
.step .source { color: var(--dim); font-size: 11px; }
.step.here { border-color: var(--accent); background: var(--accent-bg); }
.step.context { color: var(--dim); }
.step .frame { grid-column: 2 / -1; font-size: 11px; }
.frame { display: block; padding: 3px 0; background: var(--card); border: 1px solid var(--line); border-radius: 5px; }
.frame:empty { display: none; }
.frame > span { display: flex; padding-right: 6px; white-space: pre-wrap; overflow-wrap: anywhere; }
.frame > span::before { content: attr(data-line); flex: none; min-width: 4ch; margin-right: 1.5ch; text-align: right;
  color: var(--dim); }
.frame > span > span { padding-left: 6ch; text-indent: -6ch; }
.frame .marked { background: var(--warn-bg); box-shadow: inset 3px 0 var(--warn); }
.frame .word { color: var(--accent); }
.frame .text { color: var(--ok); }
.step .frame { padding: 0; overflow: hidden; }
.step .frame .marked { padding-block: 2px; background: none; box-shadow: none; }
ul.faults { margin: 0 0 8px; padding-left: 18px; overflow-wrap: anywhere; }
ul.faults li { margin-bottom: 3px; }
.row { display: flex; gap: 6px; flex-wrap: wrap; margin-bottom: 8px; }
.repro .copy { font-size: 13px; min-width: 5em; }
.command { display: flex; gap: 6px; align-items: start; }
.command pre { flex: 1; width: 0; }
.command .copy { font-size: 13px; }
.scripted :is(#command, #what-if-command, .command pre):not(:focus) { white-space: nowrap; overflow: hidden;
  text-overflow: ellipsis; }
a:target { scroll-margin-top: 30vh; background: var(--accent-bg); }
`

const TABLES = `
.static table, .plain, .diff { border-collapse: collapse; width: 100%; }
.static td, .static th, .plain td, .plain th, .diff td { text-align: left; vertical-align: top; padding: 3px 10px 3px 0;
  border-bottom: 1px solid var(--line); overflow-wrap: break-word; }
.static td:last-child, .diff td:last-child, .panel .plain td:last-child { overflow-wrap: anywhere; }
.static td:first-child, .diff td:first-child { white-space: nowrap; width: 80px; }
.static .hot td { color: var(--bad); }
.static th, .plain th { font-weight: 400; color: var(--dim); }
.at { text-decoration: none; }
.cols { display: grid; grid-template-columns: minmax(0, 3fr) minmax(0, 2fr); gap: 28px; margin-bottom: 16px; }
.pill { border-radius: 10px; padding: 0 8px; font-size: 12px; white-space: nowrap; }
.pill.ok { background: var(--ok-bg); color: var(--ok); }
.pill.bad { background: var(--bad-bg); color: var(--bad); }
.pill.warn { background: var(--warn-bg); color: var(--warn); }
.pill.none { background: var(--line); }
.diff td:first-child { padding-left: 8px; }
.diff tr.bad.key td { background: var(--bad-bg); }
.diff tr.ok.key td { background: var(--ok-bg); }
.diff .same td, .diff .same a, .diff .fold td { color: var(--dim); }
.diff .fold td { font-size: 12px; padding: 1px 0 1px 14px; }
.diff .bad .sign { color: var(--bad); }
.diff .ok .sign { color: var(--ok); }
.sign { display: inline-block; width: 14px; font-weight: 700; }
`

const OTHER_MEDIA = `
@media screen and (min-width: 1021px) {
  .scripted #app { position: sticky; top: 4px; }
  .scripted .screen { min-height: 100vh; }
}
@media (max-width: 1020px) {
  .screen { grid-template-columns: minmax(0, 1fr); }
  .cols { grid-template-columns: minmax(0, 1fr); gap: 12px; }
}
@media (max-width: 700px) {
  main { padding: 0 10px 40px; }
  .top { padding: 7px 10px; }
  .top nav, .wide { display: none; }
  #theme { margin-left: auto; }
  .block { padding: 4px 10px 12px; }
}
@media print {
  :root { --bg: #fff; }
  * { print-color-adjust: exact; }
  .top nav, .copy, #theme, #operations { display: none !important; }
  .screen { display: block; }
  details::details-content { content-visibility: visible; display: block; }
  .step.here { background: none; border-color: var(--line); }
  .block { border: 0; padding: 0; }
}
`

/** The complete style sheet, with its indentation removed. */
export const PAGE_STYLE = [
  `:root { ${LIGHT} }`,
  `@media (prefers-color-scheme: dark) { :root:not([data-theme=light]) { ${DARK} } }`,
  `:root[data-theme=dark] { ${DARK} }`,
  BASE,
  FRAME,
  VERDICT,
  TABLES,
  OTHER_MEDIA,
]
  .join('\n')
  .replace(/\n\s*/g, '\n')
  .trim()
