export { DirectoryPlugin, DirectoryStorage } from './directory-plugin.ts';
