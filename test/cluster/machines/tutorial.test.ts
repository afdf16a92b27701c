import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { followTutorial, writeFiles } from '../../tutorial/follow.ts'
import { needsNodes } from '../pods/set-up.ts'
import { MAIN } from '../processes.ts'
import { DISK_FLAGS, startHosts } from './installed.ts'

void t.test('the commands of the tutorial work', await needsNodes('haproxy', 'curl'), async (t) => {
  const host = await (await startHosts(t))('server')
  const dir = join(host.machine.dir, 'tutorial')
  await writeFiles(dir)
  const keelson = `#!/bin/sh\nexec ${process.execPath} ${MAIN} "$@"\n`
  writeFileSync(join(host.bin, 'keelson'), keelson, { mode: 0o755 })
  const config = DISK_FLAGS.map((flag) => flag.replace(/^--(.*?)=(.*)/, '$1: $2\n')).join('')
  await host.shell('mkdir /etc/keelson; cat >/etc/keelson/config.yaml', config)
  await followTutorial(t, {
    dir,
    address: host.machine.ip,
    needsPackage: false,
    run: (script) => host.shell(`export HOME=${dir} PATH=${host.bin}:$PATH\n${script}`),
  })
})
