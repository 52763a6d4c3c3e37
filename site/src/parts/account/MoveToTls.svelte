<script lang="ts">
  // Stands for a page that would send a secret over an open network.
  import { over_tls } from '../../lib/access/transport.ts';
  import Sheet from '../display/Sheet.svelte';
</script>

<Sheet title="Continue over HTTPS">
  <p>Others on the network can read this connection, so passwords and links to private texts use HTTPS.</p>
  <p class="second">This pool has made its own certificate, so your browser warns you the first time. Check that the certificate’s SHA-256 fingerprint is the one that the operator gave you.</p>
  <p><a class="button primary" href={over_tls(location.href)}>Continue over HTTPS</a></p>
</Sheet>
