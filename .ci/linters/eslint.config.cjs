// .ci/lint installs these packages outside the repository and sets NODE_PATH, which only require() reads.
const js = require("@eslint/js");
const globals = require("globals");

const consoleFiles = "sierra-server/src/main/resources/**";

module.exports = [
  // The second pattern matches scripts without an extension.
  { files: ["**/*.{js,mjs,cjs}", "**/!(*.*)"], ...js.configs.recommended },
  { files: [consoleFiles], languageOptions: { globals: { ...globals.browser, ...globals.worker } } },
  { ignores: [consoleFiles], languageOptions: { globals: globals.node } },
];
