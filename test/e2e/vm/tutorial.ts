// docs/cluster/tutorial.md on a real systemd, from the .deb on. VM_HOLD=1 keeps a failed machine.
import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import t, { test } from 'tap'
import { errorText } from '../../../src/base/index.ts'
import { findProgram, runProgram } from '../../../src/os/index.ts'
import { temporaryDir } from '../../harness/processes.ts'
import { followTutorial, writeFiles } from '../manual/follow-tutorial.ts'
import { Vm } from './vm.ts'

const HOUR_MS = 3_600_000
const LOGS = resolve('artifacts/vm-tutorial')
/** The disk is that of a server in use, and the tutorial starts with an empty one. */
const EMPTY = `systemctl stop bystander docker.socket docker containerd
ufw disable; iptables -P FORWARD ACCEPT`

t.setTimeout(3 * HOUR_MS)
process.env['PATH'] += `:/usr/sbin:/sbin:${resolve('.cache/bin')}`
await test(
  'the tutorial works from the .deb on a VM with a real systemd',
  { timeout: 3 * HOUR_MS, diagnostic: false },
  async (t) => {
    const files = join(temporaryDir(t), 'files')
    mkdirSync(LOGS, { recursive: true })
    await runProgram([process.execPath, 'cluster-scripts/release/main.mjs', '--quick', files])
    await writeFiles(files)
    copyFileSync(findProgram('kubectl') ?? 'kubectl', join(files, 'kubectl'))
    const environment =
      'export HOME=/root PATH=/usr/sbin:/usr/bin:/mnt DEBIAN_FRONTEND=noninteractive'
    writeFileSync(join(files, 'environment'), `${environment}\n`)
    const vm = await Vm.start(t, files, join(LOGS, 'console.log'), { countsInstructions: true })
    try {
      await vm.run(`${EMPTY}; mount -o remount,rw /mnt`)
      const [, address = ''] = /src (\S+)/.exec(await vm.run('ip route get 192.0.2.99')) ?? []
      await followTutorial(t, {
        dir: '/mnt',
        address,
        needsPackage: true,
        run: (text) => vm.run(text),
      })
    } catch (error) {
      // tap's parser stops for good at dpkg's carriage returns.
      t.comment(errorText(error).replaceAll('\r', ''))
      t.fail('a command has failed', { diagnostic: false })
      writeFileSync(join(LOGS, 'journal.log'), await vm.run('journalctl -n 5000').catch(errorText))
      if (process.env['VM_HOLD'] === '1') await wait(HOUR_MS)
    }
  },
)
