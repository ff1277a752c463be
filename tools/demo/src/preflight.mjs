// Runs before anything is built, and on any Node.js: where the demo can't run, nobody should wait to be told.
const user = process.getuid?.();
if (process.platform !== 'linux' || process.arch !== 'x64' || user !== 0) {
  process.stderr.write(
    'The demo requires root on x86-64 Linux to create network namespaces and run Docker Engines, but this is ' +
      `${process.platform} on ${process.arch} as user ${user ?? '?'}.\n` +
      'On Linux, run "sudo npm run demo". On other systems, use a Debian 12 virtual machine.\n' +
      'You can also run "npm run unit", which needs no Docker Engine or Linux kernel features.\n',
  );
  process.exit(2);
}
