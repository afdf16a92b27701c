// Generates docs/cluster/reference/findings.md from the catalogues of codes.
import { CODES_BY_TOPIC, type CodeEntry } from '../../src/kube/health/codes.ts'

const INTRODUCTION = `# Findings

<!-- REWRITE=1 node test/run.mjs docs/findings generates this page. -->

A finding is the result of one check. This page lists the codes of the findings of \`keelson status\`, \`keelson doctor\`,
\`keelson move check\`, \`keelson takeover\` and \`keelson why\`. Add \`--output json\` to a command to see its codes.
[Health checks](health-checks.md) describes the other JSON fields and the exit status.

Two kinds of finding appear in \`status\` but not in \`why -A\`. A *precaution* points out a risk in a cluster that works
now. A *total* counts problems that other findings describe individually.
Only earlier releases report a *retired* code.

If an object refers to another object that does not exist, [\`keelson why\`](../why.md) reports the missing object's
kind followed by \`Missing\`, such as \`RoleMissing\`.
`

function tableOf(codes: Readonly<Record<string, CodeEntry>>): string {
  const rows = Object.entries(codes).map(([code, { meaning, advice, mark }]) => {
    return `| \`${code}\`${mark ? ` (${mark})` : ''} | ${meaning} | ${advice} |\n`
  })
  return `| code | meaning | what to do |\n| --- | --- | --- |\n${rows.join('')}`
}

export function findingsPage(): string {
  return [
    INTRODUCTION,
    ...Object.entries(CODES_BY_TOPIC).map(([topic, codes]) => `## ${topic}\n\n${tableOf(codes)}`),
  ].join('\n')
}
