import { readFileSync } from 'node:fs'
import { format, resolveConfig } from 'prettier'
import { test } from 'tap'
import { RELEASE } from '../../../src/kube/api/generated/release.ts'
import { objectsTexts } from '../../../src/kube/api/generator/objects-text.ts'
import { tableTexts } from '../../../src/kube/api/generator/tables.ts'
import { findProgram } from '../../../src/os/index.ts'

// If these fail, run `node src/kube/api/generator/main.ts VERSION`.

const skip = findProgram('go') === undefined && 'NOT CHECKED: no go; run .ci/tools'

void test(
  `the generated API tables match the Go modules of Kubernetes ${RELEASE}`,
  { skip },
  async (t) => {
    for (const [name, text] of tableTexts(RELEASE)) {
      t.equal(readFileSync(`src/kube/api/generated/${name}.ts`, 'utf8'), text, name)
    }
  },
)

void test('the generated TypeScript API types match the generated API tables', async (t) => {
  for (const [group, text] of objectsTexts()) {
    const filepath = `src/kube/api/generated/${group}.ts`
    const expected = await format(text, { ...(await resolveConfig(filepath)), filepath })
    t.ok(readFileSync(filepath, 'utf8').endsWith(expected), filepath)
  }
})
