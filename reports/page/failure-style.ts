/** What the static page of a failure adds to `page-style.ts`: the verdict across the top, and the panels. */

export const FAILURE_STYLE = `
#campaign, #theme { margin-left: auto; }
#campaign + #theme { margin-left: 0; }
.top { flex-wrap: wrap; row-gap: 2px; }
#seed { display: inline-block; max-width: 42ch; overflow: hidden; text-overflow: ellipsis; vertical-align: bottom; }
.badge.warn { background: var(--warn); }
.verdict { padding-top: 8px; font-size: 13px; }
.verdict .promise { margin-bottom: 5px; }
.verdict h1 { font-size: 17px; margin-bottom: 0; text-wrap: wrap; }
.answers { display: flex; flex-wrap: wrap; gap: 8px; }
.answers > div { flex: 4 1 0; min-width: 0; }
#settings { flex-grow: 2.7; }
#diff { flex-grow: 3.3; }
.answers > div { background: var(--card); border: 1px solid var(--line); border-radius: 8px; padding: 5px 10px; }
.answers h2 { float: left; margin: 0 8px 0 0; }
.answers p { margin: 0 0 3px; }
.answers [data-docs] { font-size: 12px; overflow-wrap: anywhere; }
#diff pre { clear: left; margin: 0; padding: 0; border: 0; }
#program, #contradiction { flex-basis: 100%; }
#cause, #contradiction { flex-grow: 5; box-shadow: inset 3px 0 var(--bad); }
#fix { box-shadow: inset 3px 0 var(--ok); }
#source { display: flex; flex-wrap: wrap; gap: 2px 8px; align-items: baseline; overflow-wrap: anywhere; }
#source .frame { padding: 0; border: 0; }
#picture .legend { margin-bottom: 0; }
aside > h2:first-child { margin-top: 0; }
.step .n { width: 20px; height: 20px; border-radius: 50%; font-size: 11px; line-height: 20px; background: var(--ink);
  color: var(--card); }
.step.decisive .n { background: var(--bad); }
.step .final { color: var(--bad); font-size: 12px; font-weight: 600; white-space: nowrap; }
.step.context .n { background: none; color: var(--dim); box-shadow: inset 0 0 0 1px var(--dim); }
.panels { background: var(--card); border: 1px solid var(--line); border-radius: 8px; }
.panel { padding: 8px 12px; font-size: 13px; }
.panel > h2 { font-size: 15px; color: var(--ink); margin: 6px 0; }
.lines { list-style: none; margin: 0; padding: 0; }
.lines li { display: flex; gap: 0 10px; align-items: baseline; padding: 3px 6px; border-bottom: 1px solid var(--line); }
.lines li[hidden], .lines .pending, .lines .open .wrong { display: none; }
.lines .open .pending { display: inline; }
.lines .at { flex: 0 0 68px; white-space: nowrap; font-size: 12px; }
.lines b { flex: 0 0 auto; min-width: 76px; }
.lines div { flex: 1; min-width: 0; overflow-wrap: anywhere; }
.lines code { white-space: pre-wrap; }
.lines pre { border: 0; background: none; margin: 0; padding: 0 0 0 12px; }
.lines .about { background: var(--warn-bg); }
.lines .wrong { color: var(--bad); }
@media screen and (min-width: 1021px) {
  .scripted .step .frame { display: none; }
  .step { display: block; position: relative; padding: 4px 6px 4px 30px; font-size: 13px; }
  .step .n { position: absolute; left: 4px; }
  .step time { margin-left: 6px; }
  .screen { grid-template-columns: clamp(360px, 29%, 520px) minmax(0, 1fr); gap: 14px; padding-top: 8px; }
}
@media (max-width: 1020px) {
  .answers > div { flex-basis: 100%; }
}
@media (max-width: 700px) {
  .panel .pill { white-space: normal; }
  .lines li { flex-wrap: wrap; }
  .lines div { flex-basis: 100%; }
}
`.replace(/\n\s*/g, '\n')
