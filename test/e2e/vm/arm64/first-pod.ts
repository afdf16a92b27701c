// `test/e2e/vm/run.sh arm64`: the .deb and the image for arm64, on an emulated machine.
// With VM_HOLD=1 a failed machine stays for an hour, for a look through its guest agent's socket.
import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import t, { test, type Test } from 'tap'
import { errorText } from '../../../../src/base/index.ts'
import { runProgram } from '../../../../src/os/index.ts'
import { temporaryDir } from '../../../harness/processes.ts'
import { Vm } from '../vm.ts'

const HOUR_MS = 3_600_000
const LOGS = resolve('artifacts/vm-arm64')
/** The caches were made under another emulator, with another CPU. */
const CHECK_CACHES = `cd /usr/lib/keelson; node/bin/node --input-type=module <<'EOF'
import { loadBundle, scripts } from './dist/src/cli/bundle.js'
loadBundle()
console.log(...new Set([...scripts.values()].map((script) => script.cachedDataRejected)))
EOF`

t.setTimeout(3 * HOUR_MS)
process.env['PATH'] += ':/usr/sbin:/sbin'
mkdirSync(LOGS, { recursive: true })
const vm = await Vm.start(t, await gatherFiles(), join(LOGS, 'console.log'), {
  system: 'debian-12-arm64',
  countsInstructions: true,
})

async function gatherFiles(): Promise<string> {
  const files = join(temporaryDir(t), 'files')
  const release = [process.execPath, 'cluster-scripts/release/main.mjs']
  await runProgram([...release, '--quick', '--arch=arm64', files])
  copyFileSync('test/e2e/vm/arm64/store.yaml', join(files, 'store.yaml'))
  writeFileSync(join(files, 'environment'), 'export HOME=/root PATH=/usr/sbin:/usr/bin\n')
  return files
}

async function check(t: Test, claim: string, script: string, expected: RegExp): Promise<void> {
  const output = await vm.run(script)
  t.comment(`after ${Math.round(performance.now() / 1000)} s: ${output}`)
  t.match(output, expected, claim)
}

await test(
  'the arm64 .deb installs and runs pods on an emulated machine',
  { timeout: 3 * HOUR_MS },
  async (t) => {
    try {
      await check(t, 'it is arm64, without Node or cc', 'uname -m; ! type -p node cc', /^aarch64$/)
      await check(
        t,
        'the .deb installs',
        'dpkg --force-unsafe-io -i /mnt/keelson_*_arm64.deb >&2; keelson --version',
        /Keelson Version: \d/,
      )
      await check(t, 'V8 rejects no code cache', CHECK_CACHES, /^false$/)
      await check(
        t,
        'init --install proves DNS and a Service',
        'mkdir -p /srv/manifests; keelson init --install --manifests=/srv/manifests 2>&1',
        /ok: dns: [^]*ok: service: /,
      )
      await check(
        t,
        'a pod of the image answers another by name',
        `keelson image load --name=keelson.test/keelson:1 /mnt/*.oci.tar
    cp /mnt/store.yaml /srv/manifests
    until grep -hs ' OK$' /var/log/pods/default_client_*/main/*.log; do sleep 3; done`,
        / OK$/,
      )
    } catch (error) {
      t.comment(errorText(error))
      t.fail(`the test has ended early; the machine's logs are in ${LOGS}`, { diagnostic: false })
      writeFileSync(join(LOGS, 'journal.log'), await vm.run('journalctl -n 5000').catch(errorText))
      if (process.env['VM_HOLD'] === '1') await wait(HOUR_MS)
    }
  },
)
