import { useSignal } from "@preact/signals";
import { setToken, signIn, token } from "../api";
import { reconnect } from "../cluster";
import { cli } from "../commands";
import { Command, Status } from "../parts";

export function SignIn() {
  const text = useSignal("");
  return (
    <form
      class="panel sign-in"
      onSubmit={(e) => {
        e.preventDefault();
        try {
          setToken(text.value);
        } catch (error) {
          signIn.value = error instanceof Error ? error.message : "";
          return;
        }
        signIn.value = undefined;
        reconnect();
      }}
    >
      <h1 tabIndex={-1}>Sign in</h1>
      <p>This cluster requires a client certificate or a token. The token may be a JWT of your identity provider.</p>
      {signIn.value && (
        <p role="alert">
          <Status level="bad">{signIn.value}</Status>
        </p>
      )}
      <label for="token">Token</label>
      <input
        id="token"
        type="password"
        autocomplete="off"
        value={text.value}
        onInput={(e) => {
          text.value = e.currentTarget.value;
        }}
      />
      <button type="submit" class="primary">
        {token.value ? "Sign in again" : "Sign in"}
      </button>
      <p class="hint">The token stays in this browser tab until you close it. To create one, run this on a node's machine:</p>
      <Command text={cli("access token NAME --role viewer")} />
    </form>
  );
}
