import { spawnSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t, { test } from 'tap'
import { freePort, runProgram } from '../../../src/os/index.ts'
import { KUBE_APISERVER_COMMAND } from '../../../src/local/envtest/index.ts'
import { keelson } from '../../harness/run-keelson.ts'
import { GO_SETTINGS } from '../../harness/go-program.ts'
import { startKeelson, temporaryDir } from '../../harness/processes.ts'
import { promptly } from '../../harness/until.ts'

// The first run downloads and compiles controller-runtime, which takes minutes.
t.setTimeout(1_200_000)

const EXAMPLE = 'examples/testing/envtest'
const skip = spawnSync('go', ['version']).status !== 0 && 'go is not on PATH'

test("the example for Go's envtest passes", { skip }, async (t) => {
  const dir = temporaryDir(t)
  const tests = join(dir, 'tests')
  const build = ['go', 'test', '-C', EXAMPLE, '-vet=off', '-c', '-o', tests, '.']
  await runProgram(['env', ...GO_SETTINGS, ...build])

  const assets = join(dir, "it's here")
  const made = await keelson(t, ['envtest', assets, '--controllers', 'garbagecollector,namespace'])
  t.equal(made.out, `${assets}\n`)
  const env = { ...process.env, KUBEBUILDER_ASSETS: assets }
  const own = spawnSync(tests, ['-test.v'], { cwd: EXAMPLE, env, encoding: 'utf8' })
  t.match(own.stdout, /^--- PASS: TestAssets/m, 'through KUBEBUILDER_ASSETS')
  t.equal(own.status, 0)

  const { code, out, err } = await keelson(t, ['run', '--', tests, '-test.v'], {
    cwd: EXAMPLE,
    env: { ...process.env, KUBEBUILDER_ASSETS: '', USE_EXISTING_CLUSTER: 'true' },
  })
  t.match(out + err, /^--- PASS: TestOwnedDeploymentRunsAndIsCollected/m, 'in keelson run')
  t.equal(code, 0)
})

test('keelson envtest can rewrite its folder, but never replaces another program', async (t) => {
  const dir = temporaryDir(t)
  writeFileSync(join(dir, 'kubectl'), 'real')
  await keelson(t, ['envtest', dir])
  const again = await keelson(t, ['envtest', dir, '--output', 'json'])
  t.same(JSON.parse(again.out), { dir, programs: ['etcd', 'kube-apiserver', 'kubectl'] })
  t.equal(readFileSync(join(dir, 'kubectl'), 'utf8'), 'real')
  t.match(await keelson(t, ['envtest', dir, '--controllers', 'gc']), {
    code: 2,
    err: /there is no controller "gc"/,
  })
  writeFileSync(join(dir, 'etcd'), 'real')
  t.match(await keelson(t, ['envtest', dir]), { code: 1, err: /etcd is another program/ })
  t.equal(readFileSync(join(dir, 'etcd'), 'utf8'), 'real')
})

test('the kube-apiserver stand-in logs each flag that has no effect', async (t) => {
  const program = startKeelson(t, [
    KUBE_APISERVER_COMMAND,
    '--feature-gates=A=true',
    '--token-auth-file',
    'secret',
    `--secure-port=${await freePort()}`,
    `--etcd-servers=http://127.0.0.1:${await freePort()}`,
    '--enable-admission-plugins=NodeRestriction,AlwaysPullImages',
    '--authorization-mode=RBAC,Webhook',
  ])
  await promptly('it serves', () => program.stderr.includes('serving objects'))
  t.same(program.stderr.match(/(?<="flag":")[^"]+/g), [
    '--feature-gates',
    '--token-auth-file',
    '--authorization-mode=Webhook',
    '--enable-admission-plugins=AlwaysPullImages',
  ])
  t.match(await keelson(t, [KUBE_APISERVER_COMMAND, '--client-ca-file=package.json']), {
    code: 1,
    err: /--client-ca-file: cannot use package.json/,
  })
})
