// Generates the findings' page of each book from the catalogues of codes.
import { CODES_BY_TOPIC } from '../../src/kube/health/codes.ts'
import type { CodeEntry } from '../../src/base/health/finding.ts'
import { STORE_CODES_BY_TOPIC } from '../../src/store/health/codes.ts'

const STORE_TOPICS = Object.keys(STORE_CODES_BY_TOPIC)

const STORE_INTRODUCTION = `# The store's findings

<!-- REWRITE=1 npm test -- docs/findings generates this page. -->

A finding is the result of one check. This page lists the codes that [\`keelson status\`](commands.md#status) and
\`keelson move check\` report about the store. Add \`--output json\` to a command to see its codes. Scripts should test the
field \`code\`, because messages can change between releases.

A *precaution* points out a risk in a store that works now.
A *total* counts problems that other findings describe individually.
`

const CLUSTER_INTRODUCTION = `# The cluster's findings

<!-- REWRITE=1 npm test -- docs/findings generates this page. -->

A finding is the result of one check. This page lists the codes of the findings of \`keelson status\`, \`keelson doctor\`,
\`keelson takeover\` and \`keelson why\`. Add \`--output json\` to a command to see its codes.
[Health checks](health-checks.md) describes the other JSON fields and the exit status.
[The store's findings](../../store/reference/findings.md) and the general codes
have their own page.

Two kinds of finding appear in \`status\` but not in \`why -A\`. A *precaution* points out a risk in a cluster that works
now. A *total* counts problems that other findings describe individually.

If an object refers to another object that does not exist, [\`keelson why\`](../why.md) reports the missing object's
kind followed by \`Missing\`, such as \`RoleMissing\`.
`

function tableOf(codes: Readonly<Record<string, CodeEntry>>): string {
  const rows = Object.entries(codes).map(([code, { meaning, advice, mark }]) => {
    return `| \`${code}\`${mark ? ` (${mark})` : ''} | ${meaning} | ${advice} |\n`
  })
  return `| code | meaning | what to do |\n| --- | --- | --- |\n${rows.join('')}`
}

function pageOf(introduction: string, hasTopic: (topic: string) => boolean): string {
  const sections = Object.entries(CODES_BY_TOPIC)
    .filter(([topic]) => hasTopic(topic))
    .map(([topic, codes]) => `## ${topic}\n\n${tableOf(codes)}`)
  return [introduction, ...sections].join('\n')
}

/** The text of each page, by its path. */
export const FINDINGS_PAGES = {
  'docs/store/reference/findings.md': pageOf(STORE_INTRODUCTION, (topic) =>
    STORE_TOPICS.includes(topic),
  ),
  'docs/cluster/reference/findings.md': pageOf(
    CLUSTER_INTRODUCTION,
    (topic) => !STORE_TOPICS.includes(topic),
  ),
}
