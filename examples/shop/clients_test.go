package shop_test

import (
	"bufio"
	"cmp"
	"flag"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/examples/orders"
	"github.com/ringmaster/ringmaster/examples/orders/orderspb"
	pb "github.com/ringmaster/ringmaster/examples/shop/shoppb"
	"github.com/ringmaster/ringmaster/internal/dev/testnodes"
)

var (
	program = flag.String("clients.program", "", "the ringmaster program for TestClients")
	// Distributions install grpcio for their own Python, which may not be the first in PATH.
	python   = cmp.Or(os.Getenv("PYTHON"), "/usr/bin/python3")
	chromium = cmp.Or(os.Getenv("CHROMIUM"), "chromium")
)

// Clients in other languages call three node processes, with Ringmaster's packages, and with stubs from shop.proto alone.
func TestClients(t *testing.T) {
	if *program == "" {
		t.Skip("needs Python, Node.js and Chromium: make clients")
	}
	generateStubs(t)
	files := http.FileServer(http.Dir("stubs/typescript"))
	allowed := httptest.NewServer(files)
	foreign := httptest.NewServer(files)
	defer allowed.Close()
	defer foreign.Close()
	n := testnodes.New(t, func(int) *exec.Cmd { return exec.CommandContext(t.Context(), *program, "--allow-origin", allowed.URL) })
	n.StartAll()
	n.AwaitReady(limited(t))

	// The tours read the sales of this product.
	curl(t, n.Addrs[0], "CartService/AddItem", `{"customer":"curl","product":"café 100%","quantity":7}`)
	curl(t, n.Addrs[1], "CartService/Checkout", `{"customer":"curl"}`)
	await(t, "the sale is recorded", func() bool {
		return curl(t, n.Addrs[2], "ProductService/GetSales", "{}", "-H", "Product-Id: café 100%25") == `{"sold":"7"}`
	})

	text, err := os.ReadFile("testdata/tour.txt")
	if err != nil {
		t.Fatal(err)
	}
	tour, query := string(text), "/?node="+n.Addrs[0]
	const bulk = "call 7: rejected bad_quantity\ntea in all carts: 1998\n"
	for _, test := range []struct {
		name, want string
		command    []string
	}{
		{"grpcio", tour, []string{python, "stubs/python/tour_grpc.py", n.Addrs[0]}},
		{"urllib", tour, []string{python, "-I", "-S", "testdata/tour_http.py", n.Addrs[1]}},
		{"Node.js", tour + tour, []string{"node", "stubs/typescript/gen/node.js", n.Addrs[2]}},
		{"grpcio stream", bulk, []string{python, "stubs/python/bulk.py", n.Addrs[0]}},
		{"Node.js stream", bulk, []string{"node", "stubs/typescript/gen/bulk.js", n.Addrs[1]}},
		{
			"browser", tour + tour + "ConnectError: [unknown] Failed to fetch\n",
			[]string{"node", "stubs/typescript/test/page.mjs", tool(t, chromium), allowed.URL + query, foreign.URL + query},
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			got := run(t, test.command[0], test.command[1:]...)
			// A slow node may retry a first attempt itself.
			got = strings.ReplaceAll(got, "command: 2 replayed", "command: 2 new")
			got = regexp.MustCompile(`lag \d+ms`).ReplaceAllString(got, "lag 0ms")
			if got != test.want {
				t.Errorf("got:\n%swant:\n%s", got, test.want)
			}
		})
	}
	t.Run("lists", func(t *testing.T) { testScreens(t, n) })
	t.Run("OpenAPI", func(t *testing.T) {
		got := run(t, "node", "stubs/typescript/test/openapi.mjs", n.Addrs[0])
		if !strings.Contains(got, "/shop.ProductService/GetSales 200") || !strings.Contains(got, "/v1/actors/counter/{key}/Add 200") ||
			!strings.Contains(got, "/v1/batch 200") {
			t.Errorf("operations:\n%s", got)
		}
	})
	t.Run("TypeScript package", func(t *testing.T) {
		run(t, "npm", "--prefix", "typescript", "run", "--silent", "build")
		if got := run(t, "node", "typescript/gen/shop.js", n.Addrs[0]); got != "order 1: 2 scones\nrejected: cart_empty\nsold: 2\n" {
			t.Errorf("got:\n%s", got)
		}
	})
	t.Run("kill -9", func(t *testing.T) { testShopSurvivesKill(t, n) })
}

// testScreens runs the clients of the orders example over two pages.
func testScreens(t *testing.T, n *testnodes.Cluster) {
	c := dial(t, n)
	want := ""
	for i := range int64(25) {
		_, err := orders.Place.Call(limited(t), c, fmt.Sprint("o", 10+i), &orderspb.PlaceRequest{Customer: "c1", Cents: 1 + i})
		if err != nil {
			t.Fatal(err)
		}
		want = fmt.Sprintf("o%d STATUS_OPEN %d\n", 10+i, 1+i) + want
	}
	await(t, "the index is ready", func() bool {
		_, err := orders.Newest(limited(t), c, "", orderspb.Status_STATUS_OPEN)
		return err == nil
	})
	for program, script := range map[string]string{python: "../orders/newest.py", "node": "../orders/newest.mjs"} {
		if got := run(t, program, script, n.Addrs[0]); got != want {
			t.Errorf("%s got:\n%swant:\n%s", script, got, want)
		}
	}
}

func tool(t *testing.T, name string) string {
	t.Helper()
	path, err := exec.LookPath(name)
	if err != nil {
		t.Fatalf("%v; examples/shop/README.md lists the required tools", err)
	}
	return path
}

// generateStubs runs the stock generators. Java and C# are only generated, not run.
func generateStubs(t *testing.T) {
	t.Helper()
	for _, name := range []string{python, chromium, "curl", "node", "npm", "protoc"} {
		tool(t, name)
	}
	dir := t.TempDir()
	t.Setenv("PYTHONPATH", dir)
	sources := []string{"-I.", "-I../../messages", "shop.proto", "ringmaster/options.proto", "ringmaster/batch.proto"}
	run(t, python, append([]string{"-m", "grpc_tools.protoc", "--python_out=" + dir, "--grpc_python_out=" + dir}, sources...)...)
	run(t, "protoc", append(sources, "--java_out="+t.TempDir(), "--csharp_out="+t.TempDir())...)
	run(t, "npm", "--prefix", "stubs/typescript", "run", "--silent", "build")
}

func curl(t *testing.T, address, method, body string, flags ...string) string {
	t.Helper()
	flags = append(flags, "-sS", "--fail-with-body", "-H", "Request-Timeout: 2m", "-d", body, address+"/shop."+method)
	return strings.TrimSpace(run(t, "curl", flags...))
}

// testShopSurvivesKill kills the master of a cart while the Python shop places orders. The shop
// checks each order; the test compares the totals with the actors.
func testShopSurvivesKill(t *testing.T, n *testnodes.Cluster) {
	shop := command(t, python, append([]string{"python/shop.py"}, n.Addrs...)...)
	shop.Env = append(shop.Env, "PYTHONPATH=../../clients/python")
	out, err := shop.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := shop.Start(); err != nil {
		t.Fatal(err)
	}
	orders := map[string]int64{}
	var victim, summary string
	var stopAt int64
	for lines := bufio.NewScanner(out); lines.Scan(); {
		var customer string
		var number int64
		if _, err := fmt.Sscanf(lines.Text(), "%s placed order %d", &customer, &number); err != nil {
			summary = lines.Text()
			continue
		}
		orders[customer] = number
		switch {
		case victim == "" && number == 10:
			master := curl(t, n.Addrs[0], "CartService/GetCart", `{"customer":"`+customer+`"}`,
				"-o", os.DevNull, "-w", "%header{actor-node}")
			n.Kill(int(master[1] - '1'))
			// The output lags behind the shop, so ask the new master how far the cart is.
			stopAt = ordersOf(t, dial(t, n), customer) + 10
			victim = customer
		case customer == victim && number == stopAt:
			shop.Process.Signal(os.Interrupt)
		}
	}
	if err := shop.Wait(); err != nil || victim == "" || orders[victim] < stopAt {
		t.Fatalf("the shop ended with %v: %s", err, summary)
	}
	t.Log(summary)
	checkTotals(t, dial(t, n), orders)
}

func checkTotals(t *testing.T, c *client.Client, orders map[string]int64) {
	t.Helper()
	var total int64
	for customer, want := range orders {
		if got := ordersOf(t, c, customer); got != want {
			t.Errorf("%s has %d orders, but placed %d", customer, got, want)
		}
		total += want
	}
	for product, want := range map[string]int64{"tea": 2 * total, "cup": total} {
		var sales *pb.Sales
		await(t, "all sales are recorded", func() bool {
			sales, _ = pb.NewProductActorClient(c).GetSales(limited(t), product, &pb.GetSalesRequest{})
			return sales.GetSold() >= want
		})
		if sales.Sold != want {
			t.Errorf("%s: sold %d, want %d", product, sales.Sold, want)
		}
	}
}

func dial(t *testing.T, n *testnodes.Cluster) *client.Client {
	t.Helper()
	c, err := client.Dial(limited(t), n.Addrs)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return c
}

func ordersOf(t *testing.T, c *client.Client, customer string) int64 {
	t.Helper()
	var cart *pb.Cart
	await(t, "the cart answers", func() bool {
		cart, _ = pb.NewCartActorClient(c).GetCart(limited(t), &pb.GetCartRequest{Customer: customer})
		return cart != nil
	})
	return cart.Orders
}
