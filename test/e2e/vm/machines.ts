// Three machines on cgroup v2 and Debian's kernel: their namespaces are inside the virtual machine.
// VM_HOLD=1 keeps a failed machine for an hour.
import { mkdirSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import t, { test } from 'tap'
import { errorText } from '../../../src/base/index.ts'
import { temporaryDir } from '../../harness/processes.ts'
import { gatherCheckout, UNPACK_PACKAGES } from './checkout.ts'
import { Vm } from './vm.ts'

const HOUR_MS = 3_600_000
const LOGS = resolve('artifacts/vm-machines')
const ENVIRONMENT = `export HOME=/root DEBIAN_FRONTEND=noninteractive
export PATH=/mnt/node/bin:/usr/sbin:/usr/bin\n`
const PREPARE = `systemctl stop bystander docker.socket docker containerd
mount -o remount,rw /mnt
${UNPACK_PACKAGES}
sysctl -q kernel.printk=5
modprobe -a loop btrfs overlay br_netfilter`

t.setTimeout(5 * HOUR_MS)
process.env['PATH'] += ':/usr/sbin:/sbin'
await test(
  'three machines on cgroup v2 survive a volume move, failover and power cut',
  { timeout: 5 * HOUR_MS, diagnostic: false },
  async (t) => {
    const files = join(temporaryDir(t), 'files')
    mkdirSync(LOGS, { recursive: true })
    await gatherCheckout(files)
    writeFileSync(join(files, 'environment'), ENVIRONMENT)
    const vm = await Vm.start(t, files, join(LOGS, 'console.log'), { countsInstructions: true })
    await t.resolves(vm.run(PREPARE))
    t.equal(await vm.run('stat -fc %T /sys/fs/cgroup'), 'cgroup2fs')
    // The kernel's log reaches the console, where the progress can be read meanwhile.
    const script = 'node /mnt/tree/test/e2e/vm/power-cut.ts 2>&1 | tee /dev/kmsg'
    const output = await vm.run(script).catch(errorText)
    t.comment(output)
    t.match(output, /traffic is back$/, 'a move, a failover and a power cut')
    if (!t.passing() && process.env['VM_HOLD'] === '1') await wait(HOUR_MS)
  },
)
