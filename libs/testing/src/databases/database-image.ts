// Look-alikes of the official database images, because a test can pull none. They hold real servers.
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { staticBusybox } from '../lab/busybox.ts';
import { mustRunCommand } from '../lab/command.ts';
import type { TestImage } from '../lab/test-image.ts';

const BUILD_TIMEOUT_MS = 120_000;

export interface DatabaseImageOptions {
  readonly reference: string;
  /** A directory of this machine that stands for the image's "/", such as unpacked Debian packages. Default "/". */
  readonly root?: string;
  /**
   * Absolute paths or shell patterns below `root`, of files and directories. They keep their paths in the image. The
   * libraries that they load come along, so name only what is needed: each engine unpacks every byte.
   */
  readonly contents: readonly string[];
  /** Comes first in the PATH. */
  readonly programDirectory?: string;
  /** The name of user and group 999. */
  readonly user: string;
  /** Empty directories that belong to the user, and that anyone may write. */
  readonly directories: readonly string[];
  /** The text of docker-entrypoint.sh. */
  readonly entrypoint: string;
  /** Dockerfile lines such as ENV, VOLUME and CMD. Engine 20.10 refuses STOPSIGNAL in an import. */
  readonly changes: readonly string[];
}

const GOSU = `#!/bin/sh
user=$1; shift
exec /usr/bin/setpriv --reuid "$user" --regid "$user" --clear-groups "$@"
`;

/** Runs in the image's directory. Its arguments are the contents. */
const ASSEMBLE = String.raw`
image=$PWD
mkdir -p usr/{bin,sbin,lib,lib64} run root docker-entrypoint-initdb.d var
mkdir -m 1777 tmp var/tmp
ln -s usr/{bin,sbin,lib,lib64} .
ln -s ../run var/run
add() { tar --create "$@" | tar --extract --keep-directory-symlink --directory "$image"; }
(cd "$ROOT"; add $(printf './%s ' "$@"))
cp "$(command -v bash)" "$(command -v setpriv)" usr/bin
[ ! -d /usr/lib/locale/C.utf8 ] || add --directory / usr/lib/locale/C.utf8

# Asked of the originals, which may find their libraries by a relative path.
libraries=$({
  command -v bash setpriv
  find . -type f \( -perm -u+x -o -name '*.so*' \) -printf "$ROOT/%P\n"
} | LD_LIBRARY_PATH=$(echo "$ROOT"/{usr/,}lib/*-linux-gnu | tr ' ' : | sed 's|^//.*||') xargs ldd 2>/dev/null |
  grep -oP '\s\K/\S+(?= \()' | xargs realpath --no-symlinks | sort --unique) || true
for library in $libraries; do
  target=$image/$(realpath --no-symlinks --relative-base "$ROOT" "$library")
  [ -e "$target" ] || { rm -f "$target"; install -D "$library" "$target"; }
done

cp "$BUSYBOX" usr/bin/busybox
for applet in $("$BUSYBOX" --list); do [ -e "usr/bin/$applet" ] || ln -sf busybox "usr/bin/$applet"; done
for directory in $DIRECTORIES; do install -d -o 999 -g 999 -m 1777 "./$directory"; done
tar --create --numeric-owner --file ../image.tar .`;

/**
 * Builds an image with bash, BusyBox's commands, `gosu USER COMMAND...`, the locale C.UTF-8 and an empty
 * /docker-entrypoint-initdb.d. Give it to `importImage` of a lab, or of the hosts that need it.
 */
export async function buildDatabaseImage(options: DatabaseImageOptions): Promise<TestImage> {
  const { reference, root = '/', contents, programDirectory, user, directories, entrypoint, changes } = options;
  const scratch = mkdtempSync(`${tmpdir()}/skep-database-image-`);
  const write = (file: string, content: string, mode = 0o644): void => {
    mkdirSync(path.dirname(`${scratch}/image/${file}`), { recursive: true });
    writeFileSync(`${scratch}/image/${file}`, content, { mode });
  };
  try {
    write('etc/passwd', `root:x:0:0::/root:/bin/sh\n${user}:x:999:999::/tmp:/bin/sh\n`);
    write('etc/group', `root:x:0:\n${user}:x:999:\n`);
    write('usr/local/bin/gosu', GOSU, 0o755);
    write('usr/local/bin/docker-entrypoint.sh', entrypoint, 0o755);
    await mustRunCommand(['bash', '-euo', 'pipefail', '-c', ASSEMBLE, 'assemble', ...contents], {
      cwd: `${scratch}/image`,
      env: { ROOT: root, BUSYBOX: await staticBusybox(), DIRECTORIES: directories.join(' ') },
      timeoutMs: BUILD_TIMEOUT_MS,
    });
    const searched = [programDirectory ?? [], '/usr/local/bin', '/usr/sbin', '/usr/bin'].flat().join(':');
    return {
      reference,
      archive: readFileSync(`${scratch}/image.tar`),
      changes: [`ENV PATH=${searched}`, 'ENTRYPOINT ["docker-entrypoint.sh"]', ...changes],
    };
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}
