// The two servers of Argo CD that sync Applications, as subcommands. Its own program contains all others, too, and
// takes much longer to compile.
package main

import (
	"os"

	controller "github.com/argoproj/argo-cd/v3/cmd/argocd-application-controller/commands"
	reposerver "github.com/argoproj/argo-cd/v3/cmd/argocd-repo-server/commands"
	"github.com/spf13/cobra"
)

func main() {
	root := &cobra.Command{Use: "argocd"}
	root.AddCommand(controller.NewCommand(), reposerver.NewCommand())

	if root.Execute() != nil {
		os.Exit(1)
	}
}
