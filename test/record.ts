// Records what tests compare with, such as kube-apiserver's answers, with test/**/*.record.ts.
// Some of them start `keelson`, which `npm run build` makes.
//
//   node test/record.ts                  all recorders
//   node test/record.ts WORD [PART...]   those whose path contains WORD; they are passed the PARTs
//   node test/record.ts --check          writes nothing, and fails if a recording is out of date
import { spawnSync } from 'node:child_process'
import { readdirSync } from 'node:fs'
import { fileURLToPath } from 'node:url'

const root = fileURLToPath(new URL('..', import.meta.url))
const args = process.argv.slice(2)
const [word = '', ...parts] = args.filter((arg) => arg !== '--check')
const recorders = readdirSync(`${root}test`, { recursive: true, encoding: 'utf8' })
  .filter((file) => file.endsWith('.record.ts') && file.includes(word))
  .toSorted()
if (recorders.length === 0) {
  process.stderr.write(`no test/**/*.record.ts has "${word}" in its path\n`)
  process.exit(2)
}

const env = {
  ...process.env,
  PATH: `${process.env['PATH']}:${root}.cache/bin`,
  RECORD_CHECK: args.includes('--check') ? '1' : '',
}
const failed = recorders.filter((file) => {
  process.stdout.write(`== ${file}\n`)
  const script = `test/${file}`
  const options = { cwd: root, env, stdio: 'inherit' } as const
  return spawnSync(process.execPath, [script, ...parts], options).status !== 0
})
for (const file of failed) process.stdout.write(`FAILED: ${file}\n`)
process.exitCode = failed.length === 0 ? 0 : 1
